// Reads the items of a transaction from words, such as: put KEY VALUE ttl 1h if-absent incr KEY by 2. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "henge/transact.h"

namespace henge::cli {

// Appends the items that `words` hold. A key or a value may be any word, since its place says what it is.
// INVALID_ARGUMENT names the item, counted from 1 among all `items`.
absl::Status ReadTransactWords(std::span<const std::string> words, std::vector<TransactItem>* items);

}  // namespace henge::cli
