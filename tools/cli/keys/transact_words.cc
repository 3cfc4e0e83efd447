#include "tools/cli/keys/transact_words.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tools/cli/common/flags.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

constexpr size_t kItemWordShownMax = 60;

struct ItemVerb {
  std::string_view word;
  TransactItem::Kind kind;
};
constexpr ItemVerb kItemVerbs[] = {{"put", TransactItem::Kind::kPut},
                                   {"delete", TransactItem::Kind::kDelete},
                                   {"incr", TransactItem::Kind::kIncrement},
                                   {"check", TransactItem::Kind::kCheck}};

std::string QuotedItemWord(std::string_view word) { return absl::StrCat("'", OneLine(word, kItemWordShownMax), "'"); }

const ItemVerb* FindItemVerb(std::string_view word) {
  const auto* const verb = std::ranges::find(kItemVerbs, word, &ItemVerb::word);
  return verb == std::end(kItemVerbs) ? nullptr : verb;
}

// Reads one item, and removes its words from a list.
class ItemReader {
 public:
  explicit ItemReader(std::span<const std::string>* words) : words_(*words) {}

  absl::StatusOr<TransactItem> Read() {
    HENGE_ASSIGN_OR_RETURN(const std::string word, Take("put, delete, incr or check"));
    const ItemVerb* const verb = FindItemVerb(word);
    if (verb == nullptr) {
      return absl::InvalidArgumentError(
          absl::StrCat("it begins with ", QuotedItemWord(word), ": begin it with put, delete, incr or check"));
    }
    item_.kind = verb->kind;
    HENGE_ASSIGN_OR_RETURN(item_.key, Take("a key"));
    if (item_.kind == TransactItem::Kind::kPut) {
      HENGE_ASSIGN_OR_RETURN(item_.value, Take("a value"));
    }
    if (item_.kind == TransactItem::Kind::kIncrement) item_.delta = 1;
    while (!words_.empty() && FindItemVerb(words_.front()) == nullptr) HENGE_RETURN_IF_ERROR(ReadModifier());
    return std::move(item_);
  }

 private:
  absl::StatusOr<std::string> Take(absl::string_view what) {
    if (words_.empty()) {
      return absl::InvalidArgumentError(absl::StrCat("it ends after ", QuotedItemWord(last_), ": add ", what));
    }
    last_ = words_.front();
    words_ = words_.subspan(1);
    return std::string(last_);
  }

  absl::Status ReadModifier() {
    HENGE_ASSIGN_OR_RETURN(const std::string word, Take("the next item"));
    if (!seen_.insert(word).second) return absl::InvalidArgumentError(absl::StrCat("it has ", word, " twice"));
    if (word == "ttl") return ReadTtl();
    if (word == "by") return ReadDelta();
    if (word == "if-unchanged") return ReadContext();
    if (word == "if-absent") {
      item_.if_absent = true;
      return absl::OkStatus();
    }
    return absl::InvalidArgumentError(
        absl::StrCat(QuotedItemWord(word),
                     " is none of ttl, by, if-absent and if-unchanged, and begins no item: quote a key or a value "
                     "that has spaces"));
  }

  absl::Status ReadTtl() {
    if (item_.kind != TransactItem::Kind::kPut && item_.kind != TransactItem::Kind::kIncrement) {
      return absl::InvalidArgumentError("only put and incr take a ttl");
    }
    HENGE_ASSIGN_OR_RETURN(const std::string text, Take("a duration, such as 1h"));
    const absl::StatusOr<Millis> ttl = ParseTtl(text);
    if (!ttl.ok()) return absl::InvalidArgumentError(absl::StrCat("ttl: ", ttl.status().message()));
    item_.ttl = *ttl;
    return absl::OkStatus();
  }

  absl::Status ReadDelta() {
    if (item_.kind != TransactItem::Kind::kIncrement) return absl::InvalidArgumentError("only incr takes 'by'");
    HENGE_ASSIGN_OR_RETURN(const std::string text, Take("a number"));
    const char* const end = text.data() + text.size();
    const std::from_chars_result read = std::from_chars(text.data(), end, item_.delta);
    if (read.ec == std::errc() && read.ptr == end) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat("by: ", QuotedItemWord(text), " is no whole number of 64 bits"));
  }

  absl::Status ReadContext() {
    HENGE_ASSIGN_OR_RETURN(const std::string text, Take("a context"));
    absl::StatusOr<std::string> context = FromBase64(text);
    if (!context.ok()) {
      return absl::InvalidArgumentError(
          "the context of if-unchanged is not base64: pass on the \"context\" that 'henge get -o json' prints");
    }
    item_.if_unchanged = *std::move(context);
    return absl::OkStatus();
  }

  std::span<const std::string>& words_;
  std::string_view last_;
  std::set<std::string> seen_;  // modifiers
  TransactItem item_;
};

}  // namespace

absl::Status ReadTransactWords(std::span<const std::string> words, std::vector<TransactItem>* items) {
  while (!words.empty()) {
    absl::StatusOr<TransactItem> item = ItemReader(&words).Read();
    if (!item.ok()) {
      return absl::InvalidArgumentError(absl::StrCat("item ", items->size() + 1, ": ", item.status().message()));
    }
    items->push_back(*std::move(item));
  }
  return absl::OkStatus();
}

}  // namespace henge::cli
