#include "coordinator/channels/kept_messages.h"

#include <algorithm>
#include <iterator>

#include "core/base/check.h"
#include "core/model/messages/frame_size.h"

namespace henge {

void KeptMessages::Keep(KeptRun kept) {
  const MessageRun& run = kept.run;
  HENGE_CHECK(run.stream != 0 && !run.messages.empty());
  if (run.last() <= Delivered(run.stream) || bytes_ >= kKeptMessageBytesMax) return;
  const size_t bytes = run.Bytes();
  const uint64_t first = run.first;
  Stream& stream = streams_[{run.partition, run.stream}];
  if (stream.runs.try_emplace(first, std::move(kept)).second) bytes_ += bytes;
}

void KeptMessages::NoteDelivered(const StreamMark& mark, MonotonicTime now) {
  delivered_.Add(mark.stream, 1, mark.number, now);
  if (const auto stream = streams_.find({mark.partition, mark.stream}); stream != streams_.end()) Trim(stream, now);
}

void KeptMessages::NoteSender(const DeliveryReport& report) {
  const auto found = streams_.find({report.delivered.partition, report.delivered.stream});
  if (found == streams_.end() || report.sent < found->second.awaited) return;
  Stream& stream = found->second;
  stream.silent_ticks = 0;
  stream.awaited = stream.runs.rbegin()->second.run.last();
}

KeptMessages::Streams::iterator KeptMessages::Trim(Streams::iterator stream, MonotonicTime now) {
  std::map<uint64_t, KeptRun>& runs = stream->second.runs;
  const uint64_t delivered = Delivered(stream->first.second);
  for (auto oldest = runs.begin(); oldest != runs.end(); oldest = runs.erase(oldest)) {
    const KeptRun& kept = oldest->second;
    if (kept.run.last() > delivered && kept.born + kMessageLife > now) return std::next(stream);
    bytes_ -= kept.run.Bytes();
  }
  return streams_.erase(stream);
}

std::vector<KeptRun> KeptMessages::Of(PartitionId partition) const {
  std::vector<KeptRun> all;
  for (auto at = streams_.lower_bound({partition, 0}); at != streams_.end() && at->first.first == partition; ++at) {
    for (const auto& [first, kept] : at->second.runs) all.push_back(kept);
  }
  return all;
}

KeptAnswer KeptMessages::Answer(const KeptQuestion& question, MonotonicTime now) const {
  KeptAnswer answer;
  std::map<uint64_t, uint64_t> skipped;
  for (const StreamMark& mark : question.skipped) {
    skipped[mark.stream] = mark.number;
    answer.delivered.push_back({question.partition, mark.stream, Delivered(mark.stream)});
  }
  size_t bytes = 0;
  const PartitionId partition = question.partition;
  for (auto at = streams_.lower_bound({partition, 0}); at != streams_.end() && at->first.first == partition; ++at) {
    const uint64_t known = std::max(skipped[at->first.second], Delivered(at->first.second));
    for (const auto& [first, kept] : at->second.runs) {
      if (kept.run.last() <= known) continue;
      const uint64_t from = std::max(first, known + 1);
      uint64_t end = from;
      for (; end <= kept.run.last() && bytes < kSharedFrameBytesMax; ++end) {
        bytes += QueuedBytes(*kept.run.messages[end - first]);
      }
      if (end > from) answer.runs.push_back({kept.run.Slice(from, end - from), AgeMs(kept.born, now)});
      answer.has_more = end <= kept.run.last();
      if (answer.has_more) return answer;
    }
  }
  return answer;
}

std::map<PartitionId, MessageRun::Position> KeptMessages::Tick(MonotonicTime now) {
  for (auto stream = streams_.begin(); stream != streams_.end();) stream = Trim(stream, now);
  std::map<PartitionId, MessageRun::Position> orphans;
  for (auto& [name, stream] : streams_) {
    if (++stream.silent_ticks < kSilentTicksOfOrphan) continue;
    stream.silent_ticks = 0;
    MessageRun::Position& newest = orphans[name.first];
    newest = std::max(newest, stream.runs.rbegin()->second.run.position);
  }
  return orphans;
}

}  // namespace henge
