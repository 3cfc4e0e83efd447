#include "tests/sim/workloads/bit_ledger.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "redis/model/types/text_pieces.h"

namespace henge::sim {

// Returns a command that sets a random bit. Early bits have low offsets, which fit into the key's first record. The
// string may thus be one record on one side of a network partition, and several records on the other side.
TypedStep BitLedger::Set(SimRandom& random) {
  const uint64_t pieces = 1 + possible_.size() / 4;
  const uint64_t bit = random.Below(8 * kPieceBytes * std::min<uint64_t>(pieces, 6));
  possible_.insert(bit);
  return {{.commands = {{"SETBIT", key_, absl::StrCat(bit), "1"}}}, [this, bit](const CommandEnd& end) {
            if (end.kind == CommandEnd::Kind::kAnswered) acknowledged_.insert(bit);
            if (end.exclusive) exclusive_.insert(bit);
          }};
}

TypedStep BitLedger::Read(bool at_rest) {
  return {{.commands = {{"GET", key_}}}, [this, known = at_rest ? acknowledged_ : exclusive_](const CommandEnd& end) {
            if (!end.exclusive) return;
            std::set<uint64_t> lacking = known;
            const std::string& text = end.value.text;
            for (size_t byte = text.find_first_not_of('\0'); byte != std::string::npos;
                 byte = text.find_first_not_of('\0', byte + 1)) {
              for (uint64_t bit = 8 * byte; bit < 8 * byte + 8; ++bit) {
                if ((static_cast<uint8_t>(text[byte]) & (0x80 >> (bit % 8))) == 0) continue;
                lacking.erase(bit);
                if (!possible_.contains(bit))
                  violations_->push_back({"I39", absl::StrCat(key_, ": nobody has set bit ", bit)});
              }
            }
            for (const uint64_t bit : lacking)
              violations_->push_back({"I39", absl::StrCat(key_, ": bit ", bit, " is lost")});
          }};
}

}  // namespace henge::sim
