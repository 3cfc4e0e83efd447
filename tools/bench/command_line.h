// Forward declarations of the CLI11 types that our headers name. Including the library's headers would cost each
// translation unit some seconds.
#pragma once

namespace CLI {  // NOLINT(readability-identifier-naming): the library's name
class App;
class Option;
}  // namespace CLI
