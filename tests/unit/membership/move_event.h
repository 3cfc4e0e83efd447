// The steps of a history that the model of a move explores, and their words.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"

namespace henge::move_test {

inline constexpr int kNodes = 4;  // A to D

// What happened between two instants.
struct Event {
  enum class What : uint8_t {
    kBegins,
    kPlanned,
    kNextStep,
    kTurnsBack,
    kLearns,
    kCompares,
    kGivesUp,
    kReadsPage,
    kIngests,
    kSendsAll,
    kReaped,
    kLosesDisk,
    kRollsBack,
    kWrites,
    kStores,
    kWriteFails,
    kAcked,
    kReads,
    kFinds,
    kFindsNothing,
    kShows,
    kMisses,
  };
  What what = What::kBegins;
  uint8_t node = 0;
  uint64_t with = 0;  // another node, or a version

  std::string Text() const {
    const std::string name(1, static_cast<char>('A' + node));
    const std::string other(1, static_cast<char>('A' + with % kNodes));
    switch (what) {
      case What::kBegins:
        return "";
      case What::kPlanned:
        return absl::StrCat("version ", with, " plans a move");
      case What::kNextStep:
        return absl::StrCat("version ", with, " takes the next step");
      case What::kTurnsBack:
        return absl::StrCat("version ", with, " turns back");
      case What::kLearns:
        return absl::StrCat(name, " learns version ", with);
      case What::kCompares:
        return absl::StrCat(name, " compares its copy with ", other);
      case What::kGivesUp:
        return absl::StrCat(name, " gives its record up");
      case What::kReadsPage:
        return absl::StrCat(name, " reads a page of ", other);
      case What::kIngests:
        return absl::StrCat(name, " ingests its table");
      case What::kSendsAll:
        return absl::StrCat(name, " finds its records on all holders");
      case What::kReaped:
        return "THE KEY IS REAPED";
      case What::kLosesDisk:
        return absl::StrCat(name, " loses its disk");
      case What::kRollsBack:
        return absl::StrCat(name, " returns to its first disk");
      case What::kWrites:
        return absl::StrCat(name, " begins the write in version ", with);
      case What::kStores:
        return absl::StrCat(name, " stores the write");
      case What::kWriteFails:
        return "the write fails";
      case What::kAcked:
        return "THE WRITE IS ACKNOWLEDGED";
      case What::kReads:
        return absl::StrCat(name, " begins a strict read in version ", with);
      case What::kFinds:
        return absl::StrCat(name, " answers the read: found");
      case What::kFindsNothing:
        return absl::StrCat(name, " answers the read: absent");
      case What::kShows:
        return "THE READ SHOWS THE WRITE";
      case What::kMisses:
        return "THE READ MISSES THE WRITE";
    }
    return "";
  }
};

}  // namespace henge::move_test
