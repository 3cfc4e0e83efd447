#include "tools/cli/output/json.h"

#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

void SpellLargeNumbers(Json& json) {
  constexpr auto kExact = static_cast<int64_t>(kExactInDoubles);
  if (json.is_structured()) {
    for (Json& part : json) SpellLargeNumbers(part);
  } else if (json.is_number_unsigned() && json.get<uint64_t>() >= kExactInDoubles) {
    json = absl::StrCat(json.get<uint64_t>());
  } else if (json.is_number_integer() && !json.is_number_unsigned() &&
             (json.get<int64_t>() <= -kExact || json.get<int64_t>() >= kExact)) {
    json = absl::StrCat(json.get<int64_t>());
  }
}

}  // namespace

const char* NameOfOutcome(Outcome outcome) {
  switch (outcome) {
    case Outcome::kApplied:
      return "applied";
    case Outcome::kNotApplied:
      return "not_applied";
    case Outcome::kUnknown:
      return "unknown";
  }
  return "unknown";
}

void SetBytes(Json& object, const std::string& name, std::string_view bytes) {
  if (IsUtf8(bytes)) {
    object[name] = bytes;
  } else {
    object[name + "_b64"] = Base64(bytes);
  }
}

int64_t UnixMillis(const Expiry& expiry) {
  return expiry.has_value() ? std::chrono::duration_cast<Millis>(expiry->time_since_epoch()).count() : 0;
}

Json ReadFactsJson(const Facts& facts) {
  return {{"state_version", facts.state_version}, {"needed", facts.needed},
          {"answered", facts.answered},           {"stale", facts.stale},
          {"primaries", facts.primaries},         {"partial", facts.partial},
          {"coordinator", facts.coordinator},     {"attempts", facts.attempts},
          {"without_owner", facts.without_owner}, {"snapshot", facts.snapshot}};
}

Json WriteFactsJson(const Facts& facts) {
  return {{"state_version", facts.state_version},
          {"needed", facts.needed},
          {"durable", facts.durable},
          {"primaries", facts.primaries},
          {"fallbacks", facts.fallbacks},
          {"fallback_available", facts.fallback_available},
          {"without_owner", facts.without_owner},
          {"partial", facts.partial},
          {"leased", facts.leased},
          {"coordinator", facts.coordinator},
          {"attempts", facts.attempts}};
}

Json ReadJson(const std::string& bucket, const std::string& key, const ReadResult& read) {
  Json json;
  SetBytes(json, "key", key);
  json["bucket"] = bucket;
  json["found"] = read.found();
  json["conflict"] = read.has_conflict();
  json["values"] = Json::array();
  for (size_t i = 0; i < read.values.size(); ++i) {
    Json entry;
    SetBytes(entry, "value", read.values[i]);
    entry["expires_at_ms"] = UnixMillis(read.expires_at(i));
    if (const auto left = read.time_left(i); left.has_value()) entry["time_left_ms"] = left->count();
    json["values"].push_back(std::move(entry));
  }
  if (read.facts.linearizable) json["version"] = read.version;
  json["context"] = Base64(read.context);
  json["facts"] = ReadFactsJson(read.facts);
  return json;
}

Json WriteJson(const std::string& bucket, const std::string& key, const WriteResult& result) {
  Json json;
  SetBytes(json, "key", key);
  json["bucket"] = bucket;
  json["ok"] = result.ok();
  json["outcome"] = NameOfOutcome(result.outcome);
  if (!result.ok()) {
    json["code"] = absl::StatusCodeToString(result.status.code());
    json["message"] = std::string(result.status.message());
  }
  if (result.facts.linearizable) json["version"] = result.version;
  if (result.present.has_value()) SetBytes(json, "present", *result.present);
  json["siblings"] = result.siblings;
  json["blind"] = result.blind;
  json["context"] = Base64(result.context);
  json["facts"] = WriteFactsJson(result.facts);
  return json;
}

Json FailureJson(const absl::Status& status) {
  return {{"ok", false}, {"code", absl::StatusCodeToString(status.code())}, {"message", std::string(status.message())}};
}

std::string OneLineJson(Json json) {
  SpellLargeNumbers(json);
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string PrettyJson(Json json) {
  SpellLargeNumbers(json);
  return json.dump(2, ' ', false, Json::error_handler_t::replace);
}

}  // namespace henge::cli
