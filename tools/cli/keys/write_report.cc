#include "tools/cli/keys/write_report.h"

#include <CLI/App.hpp>

#include "absl/strings/str_cat.h"
#include "core/base/quantity.h"
#include "core/model/ring/site_map.h"

namespace henge::cli {
namespace {

std::string OtherSites(uint32_t count) { return absl::StrCat(count, count == 1 ? " other site" : " other sites"); }

}  // namespace

void AddSitesFlag(CLI::App& command, uint32_t& sites) {
  command.add_option("--sites", sites, "In a shared bucket: wait until so many other sites have the write")
      ->type_name("N")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CLI::Range(size_t{0}, kSitesMax - 1));
}

std::string CopiesOfWrite(const Facts& facts, uint32_t sites) {
  std::string text = absl::StrCat(facts.durable, facts.durable == 1 ? " durable copy" : " durable copies");
  if (facts.fallbacks > 0) absl::StrAppend(&text, ", ", facts.fallbacks, " of them on fallbacks");
  if (sites > 0) absl::StrAppend(&text, ", and at ", OtherSites(facts.sites));
  return text;
}

ExitCode CheckSitesOfWrite(Context& context, const Facts& facts, uint32_t sites) {
  if (facts.sites >= sites) return ExitCode::kOk;
  context.Say(
      absl::StrCat("the write is done at this site, but has reached ", facts.sites, " of the ", OtherSites(sites),
                   " that --sites asks for. If the bucket is shared, it is still on its way: 'henge site status' "
                   "shows the links. Don't write it again; give a longer --timeout next time"));
  return ExitCode::kUnavailable;
}

}  // namespace henge::cli
