#include "node/frontend/memcached/memcached_parser.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "node/frontend/memcached/binary_call.h"

namespace henge {
namespace {

// Returns the next word of `line` and advances `*at`. Returns an empty view at the end of the line.
std::string_view TakeToken(std::string_view line, size_t* at) {
  const size_t begin = std::min(line.find_first_not_of(' ', *at), line.size());
  *at = std::min(line.find(' ', begin), line.size());
  return line.substr(begin, *at - begin);
}

bool IsGet(std::string_view name) { return name == "get" || name == "gets" || name == "gat" || name == "gats"; }

MemcachedCall Broken(const char* text) { return {.form = MemcachedCall::Form::kBroken, .text = text}; }

}  // namespace

void MemcachedParser::Append(std::string_view bytes) {
  if (at_ >= unparsed_bytes()) buffer_.erase(0, std::exchange(at_, 0));
  if (protocol_ == Protocol::kUnknown && !bytes.empty()) {
    protocol_ = bytes.front() == kBinaryRequestMagic ? Protocol::kBinary : Protocol::kText;
  }
  if (!ended_) buffer_.append(bytes);
}

void MemcachedParser::Shrink(size_t kept_bytes) {
  if (line_.empty() && line_.capacity() > kept_bytes) line_.shrink_to_fit();
  if (buffer_.capacity() <= std::max(kept_bytes, 4 * unparsed_bytes())) return;
  buffer_.erase(0, std::exchange(at_, 0));
  buffer_.shrink_to_fit();
}

std::optional<MemcachedCall> MemcachedParser::Next(bool stranger) {
  if (ended_) return std::nullopt;
  if (get_.has_value()) return NextKey();
  std::optional<MemcachedCall> call;
  if (storing_.has_value()) {
    call = ReadData();
  } else {
    call = protocol_ == Protocol::kBinary ? ReadPacket(stranger) : ReadLine(stranger);
  }
  ended_ = call.has_value() && call->form >= MemcachedCall::Form::kQuit;
  return call;
}

std::optional<MemcachedCall> MemcachedParser::ReadLine(bool stranger) {
  const size_t end = std::min(buffer_.find('\n', at_), buffer_.size());
  const bool is_whole = end < buffer_.size();
  line_.append(buffer_, at_, end - at_);
  at_ = end + (is_whole ? 1 : 0);
  size_t at = 0;
  const bool may_be_long = !stranger && IsGet(TakeToken(line_, &at)) && at <= kMemcachedKeyBytesMax;
  if (line_.size() > (may_be_long ? kMemcachedGetBytesMax : kMemcachedLineBytesMax))
    return Broken("CLIENT_ERROR line too long");
  if (!is_whole) return std::nullopt;
  if (line_.ends_with('\r')) line_.pop_back();
  std::vector<std::string_view> tokens;
  at = 0;
  for (std::string_view token = TakeToken(line_, &at); !token.empty(); token = TakeToken(line_, &at)) {
    if (tokens.empty() && IsGet(token)) return BeginGet(token, at);
    tokens.push_back(token);
  }
  MemcachedCall call = CallOfLine(tokens);
  line_.clear();
  return BeginData(std::move(call), stranger);
}

std::optional<MemcachedCall> MemcachedParser::ReadPacket(bool stranger) {
  const std::string_view packet = std::string_view(buffer_).substr(at_);
  if (packet.size() < kBinaryHeaderBytes || packet.size() < BytesBeforeValue(packet)) return std::nullopt;
  at_ += BytesBeforeValue(packet);
  return BeginData(CallOfPacket(packet), stranger);
}

std::optional<MemcachedCall> MemcachedParser::BeginData(MemcachedCall call, bool stranger) {
  if (!call.data_bytes.has_value()) return call;
  if (stranger && *call.data_bytes > kMemcachedLineBytesMax) {
    MemcachedCall refusal = Broken("CLIENT_ERROR unauthenticated");
    refusal.binary = call.binary;
    if (refusal.binary.has_value()) refusal.binary->status = BinaryStatus::kAuthFailure;
    return refusal;
  }
  storing_ = std::move(call);
  return ReadData();
}

MemcachedCall MemcachedParser::BeginGet(std::string_view name, size_t at) {
  Get get{.with_cas = name.ends_with('s')};
  if (name.starts_with("gat")) get.lifetime = TakeToken(line_, &at);
  get.at = at;
  size_t longest = 0;
  while (at < line_.size()) longest = std::max(longest, TakeToken(line_, &at).size());
  const char* error = nullptr;
  if (longest == 0 && get.lifetime.empty()) {
    error = "ERROR";
  } else if (!get.lifetime.empty() && !IsLifetime(get.lifetime)) {
    error = kBadLifetime;
  } else if (std::max(longest, get.lifetime.size()) > kMemcachedKeyBytesMax) {
    error = "CLIENT_ERROR bad command line format";
  }
  if (error != nullptr) {
    line_.clear();
    return {.text = error};
  }
  get_ = std::move(get);
  return NextKey();
}

MemcachedCall MemcachedParser::NextKey() {
  HENGE_CHECK(get_.has_value());
  const std::string_view key = TakeToken(line_, &get_->at);
  if (!key.empty()) return CallOfGet(key, get_->with_cas, get_->lifetime);
  get_.reset();
  line_.clear();
  return {.form = MemcachedCall::Form::kEnd, .text = "END"};
}

// Reads the data block of storing_. A wrong length ends the connection, because the next command can't be found.
std::optional<MemcachedCall> MemcachedParser::ReadData() {
  HENGE_CHECK(storing_.has_value() && storing_->data_bytes.has_value());
  const bool has_value = storing_->words.size() > 2;
  const size_t piece = std::min(*storing_->data_bytes, unparsed_bytes());
  if (has_value) data_.append(buffer_, at_, piece);
  at_ += piece;
  *storing_->data_bytes -= piece;
  const std::string_view end = protocol_ == Protocol::kBinary ? "" : "\r\n";
  if (*storing_->data_bytes > 0 || unparsed_bytes() < end.size()) return std::nullopt;
  if (buffer_.compare(at_, end.size(), end) != 0) return Broken("CLIENT_ERROR bad data chunk");
  at_ += end.size();
  if (has_value) storing_->words[2] = std::exchange(data_, {});
  return std::exchange(storing_, std::nullopt);
}

}  // namespace henge
