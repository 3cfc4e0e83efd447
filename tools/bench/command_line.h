// The types of CLI11 that our headers name. The library's own headers cost each unit that sees them some seconds.
#pragma once

namespace CLI {  // NOLINT(readability-identifier-naming): the library's name
class App;
class Option;
}  // namespace CLI
