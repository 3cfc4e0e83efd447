// A resolver for tests, loaded by LD_PRELOAD. A name that ends in ".henge.test" is a file in the directory TEST_NAMES.
// The file has the name's address. While it has the word "hangs", the look-up doesn't return. Without the file, the
// name is not known. No such name reaches a real resolver. NAME.found tells the test what the last look-up has read.
#include <dlfcn.h>
#include <netdb.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <string>
#include <string_view>
#include <thread>

// NOLINTNEXTLINE(readability-identifier-naming,readability-inconsistent-declaration-parameter-name)
extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints, addrinfo** found) {
  const auto real = reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
  const char* const folder = std::getenv("TEST_NAMES");
  const bool is_numeric = hints != nullptr && (hints->ai_flags & AI_NUMERICHOST) != 0;
  if (folder == nullptr || name == nullptr || is_numeric || !std::string_view(name).ends_with(".henge.test")) {
    return real(name, service, hints, found);
  }
  const std::string path = std::string(folder) + "/" + name;
  for (;;) {
    std::string address;
    if (!(std::ifstream(path) >> address)) return EAI_NONAME;
    std::ofstream(path + ".found") << address;
    if (address != "hangs") return real(address.c_str(), service, hints, found);
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}
