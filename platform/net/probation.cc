#include "platform/net/probation.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace henge {

bool Probation::Has(const std::string& host) const {
  const auto found = hosts_.find(host);
  return found != hosts_.end() && found->second.on_probation;
}

void Probation::NoteMisuse(const std::string& host, Begins begins, MonotonicTime now) {
  Host& state = hosts_.try_emplace(host, Host{.first_misuse = now}).first->second;
  if (!state.on_probation) state.began = now;
  if (begins == Begins::kAtOnce || now >= state.first_misuse + rules_.pause) state.on_probation = true;
  state.ends = now + rules_.length;
  const bool relapsed = now >= state.began + rules_.pause;
  state.next_turn = now + (relapsed ? std::max(rules_.pause, rules_.long_pause) : rules_.pause);
}

void Probation::Hold(const std::string& host, AcceptedConnection accepted) {
  std::deque<AcceptedConnection>& waiting = hosts_[host].waiting;
  waiting.push_back(std::move(accepted));
  if (waiting.size() > rules_.waiting_max) waiting.pop_front();
}

std::vector<AcceptedConnection> Probation::Release(MonotonicTime now) {
  std::vector<AcceptedConnection> released;
  for (auto& [name, host] : hosts_) {
    if (now >= host.ends) {
      std::move(host.waiting.begin(), host.waiting.end(), std::back_inserter(released));
      continue;
    }
    for (; now >= host.next_turn && !host.waiting.empty(); host.waiting.pop_back()) {
      if (host.waiting.back().HasLeft()) continue;
      released.push_back(std::move(host.waiting.back()));
      host.next_turn = now + rules_.pause;
    }
  }
  std::erase_if(hosts_, [now](const auto& host) { return now >= host.second.ends; });
  return released;
}

}  // namespace henge
