// Documents that commands print (docs/reference/commands.md). Their fields are a contract: new ones may come, but none
// changes.
//
// A whole number of 2^53 or more is printed as a string: many programs would read another number.
#pragma once

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "henge/client.h"

namespace henge::cli {

using Json = nlohmann::ordered_json;

// From here on, a double may stand for several whole numbers.
inline constexpr uint64_t kExactInDoubles = uint64_t{1} << 53;

// Sets `name` to `bytes` if they are text, else `name`_b64 to their base64.
void SetBytes(Json& object, const std::string& name, std::string_view bytes);

// In milliseconds since the Unix epoch; 0 = never.
int64_t UnixMillis(const Expiry& expiry);

const char* NameOfOutcome(Outcome outcome);
Json ReadFactsJson(const Facts& facts);
Json WriteFactsJson(const Facts& facts);

// The results of `henge get` and `henge put` as documents.
Json ReadJson(const std::string& bucket, const std::string& key, const ReadResult& read);
Json WriteJson(const std::string& bucket, const std::string& key, const WriteResult& result);

// {"ok": false, "code": "NOT_FOUND", "message": ...}
Json FailureJson(const absl::Status& status);

// On one line. Bytes that are not UTF-8, such as in a message, are replaced.
std::string OneLineJson(Json json);
// Indented, so that people can read it too.
std::string PrettyJson(Json json);

}  // namespace henge::cli
