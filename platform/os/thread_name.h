// Names of threads, as `top -H` and debuggers show them.
#pragma once

#include <string_view>

namespace henge {

// Names the calling thread; the system keeps the first 15 bytes.
void NameThisThread(std::string_view name);

}  // namespace henge
