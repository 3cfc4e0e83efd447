#include "redis/model/rdb/function_payload.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "redis/model/rdb/value_reader.h"

namespace henge {

void AppendRdbLibrary(std::string_view text, std::string* out) {
  out->push_back(static_cast<char>(RdbOpcode::kFunction));
  AppendRdbString(text, out);
}

std::string FunctionPayloadOf(std::span<const std::string_view> texts) {
  std::string payload;
  for (const std::string_view text : texts) AppendRdbLibrary(text, &payload);
  AppendLittleEndian(kRdbVersionOfRedis7, 2, &payload);
  AppendLittleEndian(RdbChecksum(0, payload), 8, &payload);
  return payload;
}

absl::StatusOr<std::vector<std::string>> ReadFunctionPayload(std::string_view payload, size_t bytes_max) {
  const std::optional<RdbPayload> opened = RdbPayload::Open(payload);
  if (!opened.has_value()) return absl::InvalidArgumentError("ERR DUMP payload version or checksum are wrong");
  RdbInput in([rest = opened->value]() mutable { return std::exchange(rest, {}); }, bytes_max);
  std::vector<std::string> texts;
  for (size_t bytes = 0; in.ok() && !in.AtEnd();) {
    if (in.Byte() != static_cast<uint8_t>(RdbOpcode::kFunction))
      return absl::InvalidArgumentError("ERR given type is not a function");
    bytes += texts.emplace_back(in.String()).size() + sizeof(std::string);
    if (bytes > bytes_max) in.Fail(absl::StrCat("the libraries have over ", bytes_max, " bytes"));
  }
  if (!in.ok()) return absl::InvalidArgumentError(absl::StrCat("ERR can not read the libraries: ", in.error()));
  return texts;
}

}  // namespace henge
