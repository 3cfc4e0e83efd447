// What a call has beyond a single key: the items of a transaction or of a batch of gets, or the bounds of a range.
//
// Owned by its Call, and so still there while that call's completion function runs.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/transact.h"

namespace henge::sdk {

// The greatest size of an item in a request, without its key, value and context.
inline constexpr size_t kItemOverheadBytes = 48;

// A healthy node may work so long on a step of a range.
inline constexpr std::chrono::milliseconds kRangeStepTime{250};

// Returns the bytes that count towards the limit of a transaction.
inline size_t BytesOf(const TransactItem& item) {
  return item.key.size() + item.value.size() + (item.if_unchanged.has_value() ? item.if_unchanged->size() : 0);
}

struct SeveralKeys {
  // The request, as in v1::Request.
  std::vector<TransactItem> items;
  std::string start;
  std::string end;
  std::string cursor;
  size_t bytes = 0;  // that all these take in a frame, at most

  // The last reply, as in v1::Reply.
  struct Answer {
    absl::StatusCode code = absl::StatusCode::kOk;
    std::optional<size_t> failed_item;              // counted from 0
    std::vector<TransactResult::Item> written;      // of a transaction
    std::vector<absl::StatusOr<ReadResult>> reads;  // of a batch of gets
    uint64_t count = 0;                             // the rest is of a range
    std::string cursor;
    bool done = false;
  } answer;
};

}  // namespace henge::sdk
