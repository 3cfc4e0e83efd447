#include "tests/sim/sites/serial/serial_model.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"

namespace henge::sim {

std::vector<SerialModel::Expiry> SerialModel::ExpiriesOf(const std::string& key) {
  std::vector<Expiry> expiries;
  if (keys_.ExpiresAt(key) != 0) expiries.push_back({"", keys_.ExpiresAt(key)});
  if (keys_.TypeOf(key) != KeyType::kHash) return expiries;
  const MemberIndex& fields = keys_.Members(key);
  for (size_t rank = 0; rank < fields.expiring(); ++rank)
    expiries.push_back({std::string(fields.ExpiringAt(rank).name()), fields.ExpiringAt(rank).expires_at_ms()});
  return expiries;
}

void SerialModel::RemoveExpired(int64_t now_ms) {
  keys_.BeginCommand(0, 0, now_ms);
  for (const std::string& key : keys_.AllKeys()) {
    for (const Expiry& expiry : ExpiriesOf(key)) {
      if (expiry.at_ms > now_ms) continue;
      expiry.field.empty() ? keys_.Delete(key) : keys_.DeleteMember(key, expiry.field);
    }
  }
}

RespValue SerialModel::Run(const CommandWords& words, int64_t now_ms) {
  RemoveExpired(now_ms);
  std::string bytes;
  runner_.Run(words, keys_, RespVersion::kTwo, &bytes);
  const absl::StatusOr<RespValue> reply = ParseRespValue(bytes);
  HENGE_CHECK(reply.ok() && !keys_.aborted());
  return *reply;
}

std::vector<CommandWords> SerialModel::ReadsOf(const std::string& key, int64_t now_ms) {
  const std::string type = Run({"TYPE", key}, now_ms).text;
  std::vector<CommandWords> reads = {{"PEXPIRETIME", key}};
  if (type == "string") reads.push_back({"GET", key});
  if (type == "set") reads.push_back({"SMEMBERS", key});
  if (type == "zset") reads.push_back({"ZRANGE", key, "0", "-1", "WITHSCORES"});
  if (type == "list") reads.push_back({"LRANGE", key, "0", "-1"});
  if (type == "stream") reads.insert(reads.end(), {{"XRANGE", key, "-", "+"}, {"XPENDING", key, "g"}});
  if (type == "hash") {
    reads.push_back({"HGETALL", key});
    reads.push_back({"HPEXPIRETIME", key, "FIELDS", "6", "m0", "m1", "m2", "m3", "m4", "m5"});
  }
  return reads;
}

std::string ShowSerialReply(const CommandWords& command, const RespValue& reply) {
  if (reply.kind == RespValue::Kind::kNull) return "null";
  if (reply.kind == RespValue::Kind::kInteger) return absl::StrCat(":", reply.integer);
  if (reply.kind != RespValue::Kind::kArray) return absl::CHexEscape(reply.text);
  const bool has_pairs = command.front() == "HGETALL";
  std::vector<std::string> shown;
  for (size_t i = 0; i < reply.elements.size(); ++i) {
    const std::string element = ShowSerialReply(command, reply.elements[i]);
    if (has_pairs && i % 2 == 1) {
      absl::StrAppend(&shown.back(), "=", element);
    } else {
      shown.push_back(element);
    }
  }
  if (has_pairs || command.front() == "SMEMBERS") std::ranges::sort(shown);
  return absl::StrCat("[", absl::StrJoin(shown, " "), "]");
}

}  // namespace henge::sim
