// The files of node/frontend/console/page, which the build puts into the program (cmake/embed_page.cmake).
#pragma once

#include <span>
#include <string_view>

namespace henge {

struct PageFile {
  std::string_view name;
  std::string_view type;  // for Content-Type
  std::string_view content;
};

std::span<const PageFile> PageFiles();

}  // namespace henge
