// Parses an RDB file of Redis or Valkey: a header, keys and opcodes, an end mark and a checksum. One thread uses the
// object.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "tools/cli/formats/text_input.h"
#include "tools/cli/replay/log_replay.h"

namespace henge::cli {

// Redis's limit on the size of a value, and of one word of a command.
inline constexpr size_t kRedisStringBytesMax = size_t{512} << 20;

class RdbFile {
 public:
  // `input` must outlive this object.
  explicit RdbFile(TextInput& input) : input_(input) {}

  // Passes each key to `sink`, and leaves the input positioned after the dump. Call it only once. Returns
  // FAILED_PRECONDITION if the dump is damaged. If the damage lies within a key's value, the RowSource that `sink` got
  // for that key returns DATA_LOSS.
  absl::Status Read(DumpedKeySink sink);

  uint64_t offset() const { return in_.offset(); }
  // Returns the offset at which the most recent key begins.
  uint64_t key_offset() const { return key_offset_; }
  const std::vector<std::string>& libraries() const { return libraries_; }

 private:
  std::string_view NextBytes();
  void ConsumeWhatWasRead();
  absl::Status Damage(const std::string& where) const;
  void SkipLengths(uint64_t count);
  // Reads the arguments of `opcode`. Returns false if the byte is not an opcode, and so is the type of a key.
  bool ReadOpcode(RdbOpcode opcode);
  absl::Status ReadKey(uint8_t type, DumpedKeySink sink);
  // Reads a value, and what follows it up to the next key or opcode.
  absl::Status ReadValue(uint8_t type, RdbRowSink to);
  // Returns the expiry times of a key's members, which KeyDB writes after the key.
  std::map<std::string, int64_t> ReadMemberExpiries();
  uint8_t NextOpcode() { return next_opcode_.has_value() ? *std::exchange(next_opcode_, std::nullopt) : in_.Byte(); }

  TextInput& input_;
  RdbInput in_{[this] { return NextBytes(); }, kRedisStringBytesMax};
  uint64_t consumed_ = 0;  // The number of bytes consumed from input_.
  int version_ = 0;
  int database_ = 0;
  int64_t expires_at_ms_ = 0;  // The expiry of the next key, or 0 if it has none.
  uint64_t key_offset_ = 0;
  std::optional<uint8_t> next_opcode_;  // An opcode that was read ahead and not yet handled.
  bool is_value_damaged_ = false;
  std::optional<std::string> last_key_;
  std::vector<std::string> libraries_;
};

}  // namespace henge::cli
