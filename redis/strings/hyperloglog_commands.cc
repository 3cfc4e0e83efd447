// The commands on HyperLogLogs, which are strings. Unlike in Redis, PFCOUNT doesn't cache its result in the string,
// because that would make each read a write.
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "redis/command_table.h"
#include "redis/model/types/hyperloglog.h"

namespace henge {
namespace {

constexpr std::string_view kNoHyperLogLog = "WRONGTYPE Key is not a valid HyperLogLog string value.";
constexpr std::string_view kCorruptHyperLogLog = "INVALIDOBJ Corrupted HLL object detected";
// The cost in work steps of one pass over the registers.
constexpr size_t kStepsOfRegisters = HyperLogLog::kRegisters / 4;

void RunPfAdd(CommandCall& call) {
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kString);
  if (!exists || !call.Spend(kStepsOfRegisters)) return;
  if (*exists && !IsHyperLogLog(call.keys.Text(call.key()))) return call.reply.Error(kNoHyperLogLog);
  std::string text = *exists ? std::string(call.keys.Text(call.key())) : HyperLogLog().Encode();
  if (!call.Spend(StepsToCopy(text.size()))) return;
  const std::optional<bool> risen = AddToHyperLogLog(std::span(call.words).subspan(2), &text);
  if (!risen) return call.reply.Error(kCorruptHyperLogLog);
  const bool changed = *risen || !*exists;
  call.reply.Integer(changed);
  if (!changed) return;
  call.keys.SetRegisters(call.key(), std::move(text));
  call.NotifyWrite(*exists, '$', "pfadd");
}

bool MergeNamedHyperLogLogs(CommandCall& call, HyperLogLog* merged) {
  for (const std::string& key : std::span(call.words).subspan(1)) {
    const std::optional<bool> exists = call.FindToRead(key, KeyType::kString);
    if (!exists) return false;
    if (!*exists) continue;
    if (!IsHyperLogLog(call.keys.Text(key))) return call.Refuse(kNoHyperLogLog);
    if (!call.Spend(kStepsOfRegisters)) return false;
    if (!merged->Merge(call.keys.Text(key))) return call.Refuse(kCorruptHyperLogLog);
  }
  return call.Spend(kStepsOfRegisters);
}

void RunPfCount(CommandCall& call) {
  HyperLogLog merged;
  if (MergeNamedHyperLogLogs(call, &merged)) call.reply.Integer(merged.Count());
}

void RunPfMerge(CommandCall& call) {
  HyperLogLog merged;
  if (!MergeNamedHyperLogLogs(call, &merged)) return;
  const bool exists = call.keys.TypeOf(call.key()) != KeyType::kNone;
  std::string text = merged.Encode();
  if (text != call.TextOrEmpty(call.key())) call.keys.SetRegisters(call.key(), std::move(text));
  call.NotifyWrite(exists, '$', "pfadd");
  call.reply.Ok();
}

constexpr CommandRow kHyperLogLogRows[] = {
    {{"pfadd", -2, "write denyoom fast", kOneKey, Role::kWrite, "key [element ...]",
      "Notes elements, and says whether a register has changed."},
     RunPfAdd},
    {{"pfcount", -2, "readonly", kOnlyKeys, Role::kRead, "key [key ...]",
      "Estimates the number of different elements."},
     RunPfCount},
    {{"pfmerge", -2, "write denyoom", kOnlyKeys, Role::kWrite, "destination [source ...]",
      "Adds the elements of the sources to the destination."},
     RunPfMerge},
};

}  // namespace

std::span<const CommandRow> HyperLogLogRows() { return kHyperLogLogRows; }

}  // namespace henge
