#include "platform/os/cgroup.h"

#include <algorithm>
#include <fstream>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace henge {
namespace {

std::vector<std::string> FilesUpFrom(const std::string& root, std::string group, const std::string& file) {
  std::vector<std::string> files = {absl::StrCat(root, "/", file)};
  for (; group.size() > 1; group.resize(group.rfind('/'))) files.push_back(absl::StrCat(root, group, "/", file));
  return files;
}

}  // namespace

std::string ReadCgroupMembership() {
  std::ifstream file("/proc/self/cgroup");
  std::stringstream membership;
  membership << file.rdbuf();
  return membership.str();
}

CgroupLimitFiles FindCgroupLimits(const std::string& membership, const std::string& mount,
                                  const std::string& controller, const std::string& file1, const std::string& file2) {
  CgroupLimitFiles files;
  std::istringstream lines(membership);
  // NUMBER:CONTROLLERS:PATH; version 2 has no controllers here.
  for (std::string line; std::getline(lines, line);) {
    const size_t controllers = line.find(':') + 1;
    const size_t path = line.find(':', controllers) + 1;
    if (controllers == 0 || path == 0 || path == line.size() || line[path] != '/') continue;
    const std::string group = line.substr(path);
    if (path == controllers + 1) {
      files.version2 = FilesUpFrom(mount, group, file2);
      continue;
    }
    const std::vector<std::string> names = absl::StrSplit(line.substr(controllers, path - controllers - 1), ',');
    if (std::find(names.begin(), names.end(), controller) == names.end()) continue;
    files.version1 = FilesUpFrom(absl::StrCat(mount, "/", controller), group, file1);
  }
  return files;
}

}  // namespace henge
