#include "tools/cli/common/size_option.h"

#include <CLI/Option.hpp>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/quantity.h"

namespace henge::cli {
namespace {

// In the largest unit that gives a whole number.
std::string ShortSize(uint32_t bytes) {
  constexpr std::pair<uint32_t, const char*> kUnits[] = {{uint32_t{1} << 20, "MiB"}, {uint32_t{1} << 10, "KiB"}};
  for (const auto& [unit, name] : kUnits) {
    if (bytes > 0 && bytes % unit == 0) return absl::StrCat(bytes / unit, name);
  }
  return absl::StrCat(bytes);
}

}  // namespace

void AddSizeOption(CLI::App& command, const std::string& name, uint32_t& bytes, SizeBounds bounds,
                   const std::string& description) {
  const auto to_bytes = [bounds](std::string& text) {
    uint32_t number = 0;
    const bool in_kib = absl::SimpleAtoi(text, &number) && number <= bounds.kib_max;
    const std::optional<int64_t> size = in_kib ? int64_t{number} << 10 : ParseByteSize(text);
    if (!size.has_value() || *size < bounds.bytes_min || *size > bounds.bytes_max) {
      return absl::StrCat("'", text, "' is not a size from ", ShortSize(bounds.bytes_min), " to ",
                          ShortSize(bounds.bytes_max), ": write one such as 64KiB");
    }
    text = absl::StrCat(*size);
    return std::string();
  };
  command.add_option(name, bytes, description)
      ->type_name("SIZE")
      ->default_str(ShortSize(bytes))
      ->transform(CLI::Validator(to_bytes, ""));
}

}  // namespace henge::cli
