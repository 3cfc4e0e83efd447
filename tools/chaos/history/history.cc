#include "tools/chaos/history/history.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace henge::chaos {
namespace {

constexpr size_t kQuotedBytesMax = 80;
constexpr size_t kListedValuesMax = 4;

std::string ListOf(const std::vector<std::string>& values) {
  std::string text = values.empty() ? "nothing" : "";
  const size_t listed = std::min(values.size(), kListedValuesMax);
  for (size_t i = 0; i < listed; ++i) absl::StrAppend(&text, i == 0 ? "" : ", ", Quote(values[i]));
  if (listed < values.size()) absl::StrAppend(&text, " and ", values.size() - listed, " more");
  return text;
}

}  // namespace

std::optional<AccountPair> AccountsOf(const Operation& operation) {
  if (operation.verb != Verb::kTransfer || operation.values.size() != 2) return std::nullopt;
  size_t from = 0;
  size_t to = 0;
  if (!absl::SimpleAtoi(operation.values[0], &from) || !absl::SimpleAtoi(operation.values[1], &to)) return std::nullopt;
  if (from == to || std::max(from, to) >= kBankAccountsMax) return std::nullopt;
  return AccountPair(std::min(from, to), std::max(from, to));
}

std::string Quote(std::string_view text) {
  size_t kept = std::min(text.size(), kQuotedBytesMax);
  while (kept > 0 && kept < text.size() && (text[kept] & 0xc0) == 0x80) --kept;  // Never split a UTF-8 character.
  return absl::StrCat("\"", std::string(text.substr(0, kept)), kept < text.size() ? "\"..." : "\"");
}

std::string Describe(const Operation& operation) {
  std::string text = absl::StrCat(operation.is_final ? "final " : "", NameOf(operation.verb));
  if (!operation.value.empty()) absl::StrAppend(&text, " ", Quote(operation.value));
  if (operation.shows_values()) {
    if (operation.ok()) absl::StrAppend(&text, " shows ", ListOf(operation.values));
  } else if (operation.verb == Verb::kTransfer) {
    absl::StrAppend(&text, " between ", ListOf(operation.values), operation.number.has_value() ? " as number" : "");
  } else if (operation.verb == Verb::kCas || !operation.values.empty()) {
    absl::StrAppend(&text, operation.verb == Verb::kDelete ? " " : " in place of ", ListOf(operation.values));
  }
  const bool locks = operation.verb == Verb::kAcquire;
  if (operation.number.has_value()) {
    const char* const of_write = operation.model == Model::kShop ? " as number " : " ";
    absl::StrAppend(&text, locks ? " with token " : operation.reads() ? " shows " : of_write, *operation.number);
  }
  if (operation.duration > Micros(0)) {
    absl::StrAppend(&text, locks ? ", held for " : " with a TTL of ", InSeconds(operation.duration), " s");
  }
  absl::StrAppend(&text, ": ", NameOf(operation.ending), operation.shipped ? ", and confirmed by another site" : "");
  return operation.note.empty() ? text : absl::StrCat(text, " (", operation.note, ")");
}

}  // namespace henge::chaos
