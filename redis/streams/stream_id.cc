#include "redis/streams/stream_id.h"

#include <charconv>

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

constexpr size_t kStreamIdTextBytesMax = 127;
constexpr int kSequenceHalfBits = 32;

bool ParseHalfOfStreamId(std::string_view text, uint64_t* number) {
  if (text.starts_with('+')) text.remove_prefix(1);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
  return error == std::errc() && end == text.data() + text.size();
}

std::optional<StreamId> ReadStreamBound(CommandCall& call, std::string_view text, bool is_last) {
  const uint64_t sequence = is_last ? UINT64_MAX : 0;
  if (!text.starts_with('(')) return ReadStreamIdOrEnd(call, text, sequence);
  const std::optional<StreamId> outside = ReadStreamId(call, text.substr(1), sequence);
  if (!outside) return std::nullopt;
  const std::optional<StreamId> inside = is_last ? outside->Previous() : outside->Next();
  if (!inside) call.reply.Error(absl::StrCat("ERR invalid ", is_last ? "end" : "start", " ID for the interval"));
  return inside;
}

}  // namespace

std::optional<StreamId> StreamId::Next() const {
  if (*this == kGreatestStreamId) return std::nullopt;
  return StreamId{sequence == UINT64_MAX ? ms + 1 : ms, sequence + 1};
}

std::optional<StreamId> StreamId::Previous() const {
  if (*this == kLeastStreamId) return std::nullopt;
  return StreamId{sequence == 0 ? ms - 1 : ms, sequence - 1};
}

std::string StreamId::Text() const { return absl::StrCat(ms, "-", sequence); }

std::optional<StreamId> NewStreamId(StreamId last, uint64_t ms, std::optional<uint32_t> writer) {
  const std::optional<StreamId> id = ms > last.ms ? StreamId{ms, 0} : last.Next();
  if (!id || !writer || id->sequence >> kSequenceHalfBits == *writer) return id;
  const uint64_t own = uint64_t{*writer} << kSequenceHalfBits;
  if (id->sequence < own) return StreamId{id->ms, own};
  return id->ms == UINT64_MAX ? std::nullopt : std::optional(StreamId{id->ms + 1, own});
}

// `writer` is the number that makes a sequencer's entry ids unique. The sequencer may also use that number plus any
// multiple of kWriterStep.
uint32_t LaterWriterOfIds(uint32_t writer, StreamId last) {
  constexpr uint64_t kWriterStep = uint64_t{1} << 20;
  const uint64_t of_last = last.sequence >> kSequenceHalfBits;
  const uint64_t distance = of_last - std::min<uint64_t>(of_last, writer);
  const uint64_t later = writer + (distance + kWriterStep - 1) / kWriterStep * kWriterStep;
  return static_cast<uint32_t>(later <= UINT32_MAX ? later : of_last);
}

std::optional<StreamId> ParseStreamId(std::string_view text, uint64_t sequence) {
  if (text.size() > kStreamIdTextBytesMax) return std::nullopt;
  StreamId id{0, sequence};
  const size_t dash = text.find('-');
  if (!ParseHalfOfStreamId(text.substr(0, dash), &id.ms)) return std::nullopt;
  if (dash != std::string_view::npos && !ParseHalfOfStreamId(text.substr(dash + 1), &id.sequence)) return std::nullopt;
  return id;
}

std::optional<StreamId> ReadStreamId(CommandCall& call, std::string_view text, uint64_t sequence) {
  const std::optional<StreamId> id = ParseStreamId(text, sequence);
  if (!id) call.reply.Error("ERR Invalid stream ID specified as stream command argument");
  return id;
}

std::optional<StreamId> ReadStreamIdOrEnd(CommandCall& call, std::string_view text, uint64_t sequence) {
  if (text == "-") return kLeastStreamId;
  return text == "+" ? kGreatestStreamId : ReadStreamId(call, text, sequence);
}

std::optional<StreamIdRange> ReadStreamIdRange(CommandCall& call, std::string_view first, std::string_view last) {
  const std::optional<StreamId> from = ReadStreamBound(call, first, /*is_last=*/false);
  const std::optional<StreamId> to = from ? ReadStreamBound(call, last, /*is_last=*/true) : std::nullopt;
  if (!to) return std::nullopt;
  return StreamIdRange{*from, *to};
}

std::optional<std::vector<StreamId>> ReadStreamIds(CommandCall& call, size_t at) {
  std::vector<StreamId> ids;
  for (; at < call.words.size(); ++at) {
    const std::optional<StreamId> id = ReadStreamId(call, call.words[at]);
    if (!id) return std::nullopt;
    ids.push_back(*id);
  }
  return ids;
}

}  // namespace henge
