// The keys of henge-large-load: makes their values, and knows which versions a read may return.
//
// Owned by the program; thread-safe. A value follows from its key and its version, so only two numbers are kept for a
// key.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace henge {

enum class ValueForm : uint8_t { kRandom, kJson };

class CheckedKeys {
 public:
  static constexpr size_t kValueBytesMin = 128;

  CheckedKeys(uint64_t count, size_t value_bytes, ValueForm form);

  uint64_t count() const { return acknowledged_.size(); }
  std::string Value(uint64_t key, uint32_t version) const;

  // Returns the version to write, or nothing while another put of the key is under way. After a put that has failed,
  // the key gets no further one.
  std::optional<uint32_t> BeginPut(uint64_t key);
  void EndPut(uint64_t key) { ++acknowledged_[key]; }

  // To be called before the read.
  uint32_t Acknowledged(uint64_t key) const { return acknowledged_[key]; }
  // Whether the values are whole, and the newest one has at least this version.
  absl::Status Check(uint64_t key, uint32_t version_min, const std::vector<std::string>& values) const;

 private:
  const size_t value_bytes_;
  const ValueForm form_;
  std::string pool_;
  std::vector<uint32_t> item_starts_;  // of JSON objects in `pool_`
  std::vector<std::atomic<uint32_t>> acknowledged_;
  std::vector<std::atomic<uint32_t>> begun_;
};

}  // namespace henge
