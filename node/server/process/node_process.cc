#include "node/server/process/node_process.h"

#include <algorithm>
#include <functional>
#include <future>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include <grpcpp/ext/proto_server_reflection_plugin.h>
#include <grpcpp/health_check_service_interface.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "membership/state/state_store.h"
#include "node/backup/backup_service.h"
#include "node/frontend/grpc/admin_server.h"
#include "node/frontend/grpc/client_server.h"
#include "node/frontend/grpc/console_data.h"
#include "node/frontend/grpc/member_reports.h"
#include "node/frontend/grpc/relay/relay_server.h"
#include "node/frontend/memcached/memcached_server.h"
#include "node/frontend/resp/resp_server.h"
#include "node/grpc_compat/poller_limit.h"
#include "node/peer/links/link_port.h"
#include "node/peer/peer_hub.h"
#include "node/peer/peer_server.h"
#include "node/peer/socket_callers.h"
#include "node/rpc/channel_settings.h"
#include "node/rpc/grpc_port.h"
#include "node/server/health/diagnosis.h"
#include "node/server/health/service_signals.h"
#include "node/server/health/vitals.h"
#include "node/server/listeners/connection_limits.h"
#include "node/server/process/backup_archive.h"
#include "node/server/process/departure.h"
#include "node/server/process/node_layout.h"
#include "node/server/process/node_ports.h"
#include "node/server/process/process_figures.h"
#include "node/server/process/resp_port.h"
#include "node/server/startup/exposure.h"
#include "node/server/startup/own_name.h"
#include "node/server/startup/shard_count.h"
#include "node/server/startup/start_point.h"
#include "node/shards/identity.h"
#include "node/shards/node.h"
#include "platform/net/listen_address.h"
#include "platform/os/disk_watchdog.h"
#include "platform/os/file_limit.h"
#include "platform/os/finishes_within.h"
#include "platform/runtime/batch_worker_thread.h"
#include "platform/runtime/loop_executor.h"
#include "platform/runtime/os_random.h"
#include "platform/tls/credentials.h"
#include "platform/tls/tls_files.h"

namespace henge {
namespace {

// Watches may take as much memory as the record cache, which follows the machine's, and at least this.
constexpr size_t kWatchBytesMin = size_t{16} << 20;
constexpr auto kServerShutdownTime = std::chrono::seconds(1);
// Long enough that each client that doesn't watch the health service gets one refusal, and learns that this node is
// going.
constexpr Duration kLingerTime = std::chrono::milliseconds(200);
// For the calls that still run after a drain. One that waits for a disk that hangs would never end.
constexpr Duration kServersEndTime = std::chrono::seconds(5);
// For the folder of the backups, which may lie on a network.
constexpr Duration kBackupsEndTime = std::chrono::seconds(2);
// For the end of the loops and the stores where something else holds up the end.
constexpr Duration kForcedCloseTime = std::chrono::seconds(2);

}  // namespace

// Members are declared in the order of their creation, so each outlives those below it.
class NodeProcess::Impl {
 public:
  Impl(NodeConfig config, Clock& clock, SpdlogTracer& tracer, StopEvent& stop, ServiceNotice& notice,
       SecurityFiles& security)
      : config_(std::move(config)), clock_(clock), tracer_(tracer), stop_(stop), notice_(notice), security_(security) {}
  ~Impl();

  absl::Status Start(SettingsReader read_settings);
  bool Shutdown(Duration patience);

  const NodeConfig& config() const { return config_; }
  NodeView View();
  Node& node() { return *node_; }

 private:
  // Takes the ports, before the store is opened. Nobody is served yet.
  absl::Status BindPorts();
  absl::Status OpenStore();
  absl::Status MakeNode(StartPoint start);
  PeerHubOptions HubOptions(const ClusterState& state, MemberId self);
  void MakeServers();
  absl::Status Listen();
  absl::StatusOr<std::unique_ptr<grpc::Server>> StartServer(
      grpc::ServerBuilder* builder, Listener& port, int64_t message_bytes, const TlsFiles& tls,
      ClientCertificate certificate = ClientCertificate::kRequired);
  // CANCELLED if the process was asked to end. A start may take long, and the supervisor's patience is short.
  absl::Status CheckNotStopped() const;
  void StopServers();
  // For a process that must end without destroying this object.
  void CloseByForce();
  void CloseStores();
  void StopLoops();

  NodeConfig config_;
  Clock& clock_;
  SpdlogTracer& tracer_;
  StopEvent& stop_;
  uint64_t files_max_ = 0;
  bool insecure_ = false;  // listens beyond this machine without encryption
  ServiceNotice& notice_;
  SecurityFiles& security_;
  OwnName own_name_{stop_, tracer_, [this](const std::string& phase) { notice_.TellPhase(phase); }};
  ServiceSignals signals_{notice_, stop_};
  PollerLimit poller_limit_;
  ThreadWorkerFactory workers_;
  UnreadReplies unread_{config_.reply_bytes_max};
  Handshaker handshaker_{clock_};
  NodePorts ports_;  // resp_ and memcached_ take theirs
  std::unique_ptr<StoreEngine> engine_;
  std::unique_ptr<HintStore> hints_;
  std::unique_ptr<DiskWatchdog> disk_;
  std::vector<std::unique_ptr<OsRandom>> randoms_;
  std::vector<std::unique_ptr<LoopExecutor>> loops_;
  SocketThreads threads_{.shards = {}, .handshaker = &handshaker_};
  PeerIdentity identity_;
  std::unique_ptr<PeerHub> hub_;
  std::unique_ptr<LinkPort> links_;  // null without a link port
  std::unique_ptr<Node> node_;
  std::unique_ptr<BackupService> backups_;
  std::unique_ptr<PeerServer> peers_;
  std::unique_ptr<SocketCallers> callers_;
  std::unique_ptr<ClientServer> clients_;
  std::unique_ptr<RespServer> resp_;            // null without a Redis port
  std::unique_ptr<MemcachedServer> memcached_;  // likewise
  std::unique_ptr<RestartCheck> restart_;
  std::unique_ptr<Diagnosis> diagnosis_;
  std::unique_ptr<Vitals> vitals_;
  std::unique_ptr<AdminServer> admin_;
  std::unique_ptr<MemberReports> reports_;
  std::unique_ptr<RelayServer> relay_;
  std::unique_ptr<ConsoleData> console_;
  std::unique_ptr<grpc::Server> peer_listener_;
  std::unique_ptr<grpc::Server> client_listener_;
};

NodeProcess::Impl::~Impl() {
  signals_.End();
  StopServers();
  StopLoops();
  // StopLoops() has destroyed the pending closures, which refer to everything else. The stores close before the loops
  // are destroyed, because their workers may still post to one.
  backups_.reset();
  node_.reset();
  CloseStores();
}

absl::Status NodeProcess::Impl::Start(SettingsReader read_settings) {
  HENGE_RETURN_IF_ERROR(own_name_.Await({config_.client_listen, config_.peer_listen}));
  HENGE_RETURN_IF_ERROR(CheckOthersCanReach(config_.members, config_.name, config_.client_listen, config_.peer_listen));
  HENGE_RETURN_IF_ERROR(BindPorts());
  HENGE_RETURN_IF_ERROR(CheckNotStopped());
  HENGE_RETURN_IF_ERROR(OpenStore());
  HENGE_RETURN_IF_ERROR(DeleteAside(config_.store.data_dir));
  HENGE_RETURN_IF_ERROR(CheckNotStopped());
  HENGE_ASSIGN_OR_RETURN(const bool anew, MayBeginAnew(config_, *engine_, stop_, tracer_));
  if (anew) {
    CloseStores();
    hints_.reset();
    engine_.reset();
    HENGE_RETURN_IF_ERROR(EmptyStores(config_.store.data_dir));
    HENGE_RETURN_IF_ERROR(OpenStore());
  }
  HENGE_ASSIGN_OR_RETURN(StartPoint start, FindStartPoint(config_, *engine_, stop_, tracer_));
  HENGE_RETURN_IF_ERROR(MakeNode(std::move(start)));
  HENGE_RETURN_IF_ERROR(CheckNotStopped());
  restart_ = std::make_unique<RestartCheck>(config_, std::move(read_settings), *engine_, security_, clock_, tracer_);
  MakeServers();
  for (auto& loop : loops_) loop->Start();
  HENGE_RETURN_IF_ERROR(Listen());
  hub_->Connect();
  admin_->Start();
  node_->WatchService([this](const absl::Status& service) {
    signals_.Tell(service, TextOfService(config_, *node_->ring(), node_->self(), insecure_));
    vitals_->Look();
  });
  vitals_->Start();
  return absl::OkStatus();
}

absl::Status NodeProcess::Impl::CheckNotStopped() const {
  const std::optional<StopEvent::Reason> reason = stop_.reason();
  if (!reason.has_value() || reason->failed || reason->restart) return absl::OkStatus();
  return absl::CancelledError(reason->text);
}

absl::Status NodeProcess::Impl::BindPorts() {
  HENGE_ASSIGN_OR_RETURN(insecure_, IsExposed(config_, tracer_));
  files_max_ = RaiseFileLimit();
  HENGE_ASSIGN_OR_RETURN(ports_, BindNodePorts({files_max_, own_name_, stop_, clock_, tracer_}, &config_));
  return absl::OkStatus();
}

absl::Status NodeProcess::Impl::OpenStore() {
  HENGE_ASSIGN_OR_RETURN(NodeStores stores, OpenStoresUnless(stop_, config_.store, workers_, notice_, tracer_));
  engine_ = std::move(stores.engine);
  hints_ = std::move(stores.hints);
  return absl::OkStatus();
}

PeerHubOptions NodeProcess::Impl::HubOptions(const ClusterState& state, MemberId self) {
  identity_.self = self;
  identity_.store = engine_->store_id();
  identity_.process = OsRandom().Next64();
  identity_.cluster = state.cluster;
  identity_.state_version = state.version;
  identity_.state_digest = state.Digest();
  return {.identity = identity_,
          .peers = PeersOf(config_, state, self),
          .tls = security_.peer_tls_server(),
          .check_certificate = security_.peer_check(),
          .waiting_bytes_max = config_.peer_queue_bytes_max};
}

absl::Status NodeProcess::Impl::MakeNode(StartPoint start) {
  const MemberId self = start.self;
  config_.name = start.member().name;
  tracer_.SetNode(config_.name);
  HENGE_RETURN_IF_ERROR(ClaimStore(*engine_, start.state, self));
  if (start.founded.has_value()) HENGE_RETURN_IF_ERROR(KeepFirstStart(*engine_, *start.founded));
  HENGE_ASSIGN_OR_RETURN(StoredState stored, LoadState(*engine_, start.state, self));
  ClusterState state = std::move(stored.state);
  tracer_.SetMembers(NamesOf(state));
  for (int i = 0; i < ShardCount(config_); ++i) {
    randoms_.push_back(std::make_unique<OsRandom>());
    loops_.push_back(std::make_unique<LoopExecutor>(clock_, LoopOptions{.name = absl::StrCat("henge-shard-", i)}));
    threads_.shards.push_back(loops_.back().get());
  }
  PeerHubOptions hub = HubOptions(state, self);
  HENGE_ASSIGN_OR_RETURN(hub.credentials, MakeChannelCredentials(security_.peer_tls()));
  hub_ = std::make_unique<PeerHub>(std::move(hub), threads_, clock_, tracer_);
  hub_->SetLevel(state.level);
  NodeOptions options = config_.node;
  options.watches.bytes_max = std::max(options.record_cache_bytes, kWatchBytesMin);
  options.access = security_.access();
  options.self = self;
  options.token = start.token;
  const OwnAddresses own = AddressesOf(config_);
  options.client_address = own.client;
  options.peer_address = own.peer;
  // One that was told to join again after it has left does so once nobody needs its vote any more.
  if (!config_.seeds.empty() && state.FindMember(self)->status == MemberStatus::kRemoved) {
    options.on_forgotten = [&stop = stop_] {
      stop.Set({.text = "this node has left, and joins anew", .restart = true});
    };
  }
  options.state = std::move(state);
  options.on_state = [this, self](const RingPtr& ring) {
    tracer_.SetMembers(NamesOf(ring->state()));
    std::vector<PeerAddress> peers = PeersOf(config_, ring->state(), self);
    security_.SetMembers(config_.name, ToProbe(peers));
    hub_->SetLevel(ring->state().level);
    hub_->SetPeers(std::move(peers));
  };
  options.only_process = [this] { return hub_->CheckOnlyProcess(); };
  options.connected = [this](MemberId member) { return hub_->IsConnected(member); };
  const std::string& directory = config_.store.data_dir;
  disk_ = std::make_unique<DiskWatchdog>(DisksOf({directory, directory + "/data", directory + "/hints"}));
  options.disk_health = [this] { return disk_->Check(); };
  options.on_recovered = [&stop = stop_] {
    stop.Set({.text = "the cluster was recovered under another id", .restart = true});
  };
  NodeEnvironment environment{{}, *engine_, hints_.get()};
  if (ports_.site != nullptr) {
    links_ = std::make_unique<LinkPort>(
        LinkPortOptions{security_.link_security(), config_.site_dial, config_.network_memory_bytes_max}, clock_);
    environment.links = &links_->links();
  }
  for (size_t i = 0; i < loops_.size(); ++i) {
    environment.shards.push_back({clock_, *loops_[i], *randoms_[i], hub_->transport(static_cast<int>(i)), tracer_});
  }
  node_ = std::make_unique<Node>(std::move(options), std::move(environment));
  return node_->Start();
}

void NodeProcess::Impl::MakeServers() {
  std::vector<PeerPort> ports;
  ports.reserve(static_cast<size_t>(node_->shard_count()));
  for (int i = 0; i < node_->shard_count(); ++i) ports.push_back({loops_[i].get(), &node_->shard(i)});
  peers_ = std::make_unique<PeerServer>(
      identity_, [this] { return node_->ring(); }, std::move(ports), clock_, tracer_);
  peers_->OnForeign([this](ClusterId cluster) { node_->MeetForeign(cluster); });
  peers_->OnCertificate(security_.peer_check());
  peers_->OnJoin([this](JoinOrder order, Duration budget, StateKeeper::AdmitDone done) {
    node_->Admit(std::move(order), budget, std::move(done));
  });
  callers_ = std::make_unique<SocketCallers>(
      SocketCallers::Options{security_.peer_tls_server(), config_.network_memory_bytes_max}, *peers_, threads_, clock_);
  hub_->OnShutOut([this](MemberId by, const absl::Status& refusal) { node_->NoteShutOut(by, refusal); });
  clients_ = std::make_unique<ClientServer>(*node_, SessionLimits{}, unread_);
  if (ports_.resp != nullptr) {
    RespOptions options = RespOptionsOf(config_, ports_.resp->descriptor_bound(), security_.client_tls_server());
    options.signs = {.connected = [this](MemberId member) { return hub_->IsConnected(member); },
                     .service = [this] { return signals_.service(); }};
    options.notes = engine_.get();
    resp_ = std::make_unique<RespServer>(std::move(options), std::move(ports_.resp), *node_, clock_, unread_, threads_);
    resp_->AddPort(PortRole::kCluster, std::move(ports_.resp_cluster));
    resp_->AddPort(PortRole::kSentinel, std::move(ports_.resp_sentinel));
  }
  if (ports_.memcached != nullptr) {
    const MemcachedOptions options{config_.memcached_bucket, config_.network_memory_bytes_max,
                                   security_.client_tls_server()};
    memcached_ =
        std::make_unique<MemcachedServer>(options, std::move(ports_.memcached), *node_, clock_, unread_, threads_);
  }
  diagnosis_ = std::make_unique<Diagnosis>(
      config_, clock_, [this](size_t bytes_max) { return tracer_.Tail(bytes_max); },
      [this] { return security_.Expiries(); }, *restart_);
  vitals_ =
      std::make_unique<Vitals>(Vitals::Parts{*node_, *engine_, *hub_, *peers_, signals_, *disk_, clock_, tracer_});
  admin_ = std::make_unique<AdminServer>(*node_, *hub_, *peers_, *diagnosis_, *vitals_, clock_,
                                         LargeTags(*node_, *engine_, clock_, config_.node.splits.tablet_bytes_max));
  const ShardEnvironment home{clock_, *loops_[0], *randoms_[0], hub_->transport(0), tracer_};
  backups_ = std::make_unique<BackupService>(MakeArchive(config_),
                                             BackupService::Parts{*node_, *engine_, *hints_, home, workers_});
  admin_->ServeBackups(backups_.get());
  admin_->SetLinkAddress(config_.site_listen);
  const auto add_ports = [this](FigureList* sum) {
    sum->Add(ports_.client->figures());
    sum->Add(ports_.peer->figures());
    if (ports_.site != nullptr) sum->Add(ports_.site->figures());
    clients_->AddFigures(sum);
    if (resp_ != nullptr) resp_->AddFigures(sum);
    if (memcached_ != nullptr) memcached_->AddFigures(sum);
    sum->Add(unread_.figures());
    for (size_t i = 0; i < loops_.size(); ++i) sum->Add(LoopFigures(i, *loops_[i]));
  };
  const auto add_process = [this](FigureList* sum) {
    security_.AddFigures(sum);
    restart_->AddFigures(sum);
    sum->Add(ProcessFigures(files_max_, insecure_, config_.client_listen));
  };
  admin_->OnFigures(add_ports, add_process);
  reports_ = std::make_unique<MemberReports>(*node_, *admin_, *hub_, *peers_, clock_);
  relay_ = std::make_unique<RelayServer>(*node_, *admin_, *hub_, *peers_, !config_.tls.authorities.empty());
  const bool encrypted = !config_.tls.empty();
  console_ =
      std::make_unique<ConsoleData>(*node_, *admin_, *reports_, clock_,
                                    ClientPortSecurity{encrypted, !encrypted && !IsOnlyLocal(config_.client_listen),
                                                       node_->door().rules() != nullptr});
}

absl::Status NodeProcess::Impl::Listen() {
  grpc::EnableDefaultHealthCheckService(true);
  grpc::reflection::InitProtoReflectionServerBuilderPlugin();

  grpc::ServerBuilder peers;
  ConfigureServer(&peers, kPeerFrameBytesMax, kPeerStreamsMax);
  LimitMemory(&peers, config_.network_memory_bytes_max);
  peers_->Register(&peers);
  reports_->Register(&peers);
  relay_->RegisterForPeers(&peers);
  HENGE_ASSIGN_OR_RETURN(peer_listener_, StartServer(&peers, *ports_.peer, kPeerFrameBytesMax, security_.peer_tls()));

  grpc::ServerBuilder clients;
  ConfigureClientServer(&clients);
  LimitMemory(&clients, config_.network_memory_bytes_max);
  clients_->Register(&clients);
  admin_->Register(&clients);
  relay_->RegisterForClients(&clients);
  // With an access file a client may bring a token instead. The door refuses those that have neither.
  const bool tokens = node_->door().rules() != nullptr;
  HENGE_ASSIGN_OR_RETURN(client_listener_,
                         StartServer(&clients, *ports_.client, kClientFrameBytesMax, security_.client_tls(),
                                     tokens ? ClientCertificate::kOptional : ClientCertificate::kRequired));
  signals_.Attach(*client_listener_, *peer_listener_);
  if (links_ != nullptr)
    HENGE_RETURN_IF_ERROR(links_->Serve(*ports_.site, std::bind_front(&Node::ServeLink, node_.get())));
  if (memcached_ != nullptr) HENGE_RETURN_IF_ERROR(memcached_->Start());
  return resp_ == nullptr ? absl::OkStatus() : resp_->Start();
}

absl::StatusOr<std::unique_ptr<grpc::Server>> NodeProcess::Impl::StartServer(grpc::ServerBuilder* builder,
                                                                             Listener& port, int64_t message_bytes,
                                                                             const TlsFiles& tls,
                                                                             ClientCertificate certificate) {
  HENGE_ASSIGN_OR_RETURN(StartedGrpc started, StartGrpc(builder, message_bytes, tls, certificate, clock_));
  if (&port == ports_.peer.get()) started.protocol = callers_->MakePort(std::move(started.protocol));
  HENGE_RETURN_IF_ERROR(port.Start(std::move(started.protocol)));
  return std::move(started.server);
}

NodeView NodeProcess::Impl::View() {
  return {.self = node_->self(),
          .ring = [this] { return node_->ring(); },
          .serving = [this] { return signals_.service(); },
          .ready = [this] { return vitals_->ready(); },
          .collect = [this](auto done) { admin_->Collect(std::move(done)); },
          .certificates = [this] { return security_.Expiries(); },
          .console = console_.get()};
}

bool NodeProcess::Impl::Shutdown(Duration patience) {
  patience -= AwaitDeparture(*node_, patience);
  signals_.End();
  admin_->SetDraining();
  backups_->Close();
  if (resp_ != nullptr) patience -= resp_->WindDown(patience);
  auto idle = std::make_shared<std::promise<void>>();
  node_->Drain([idle] { idle->set_value(); });
  if (idle->get_future().wait_for(patience) == std::future_status::ready) {
    // New calls now get UNAVAILABLE. Once the listeners are closed, gRPC would answer CANCELLED.
    std::this_thread::sleep_for(std::min<Duration>(patience, kLingerTime));
    const bool stopped = FinishesWithin(kServersEndTime, [this] { StopServers(); });
    if (!stopped) tracer_.Event(Severity::kWarning, "CloseTimedOut", {});
    if (!stopped || FinishesWithin(kBackupsEndTime, [this] { backups_->Stop(); })) return stopped;
    tracer_.Event(Severity::kWarning, "BackupFolderHangs", {{"folder", config_.backups.dir}});
  } else {
    tracer_.Event(Severity::kWarning, "DrainTimedOut", {});
  }
  CloseByForce();
  return false;
}

void NodeProcess::Impl::CloseByForce() {
  // The cause that has held up the end may hold this up as well.
  const bool closed = FinishesWithin(kForcedCloseTime, [this] {
    StopLoops();
    if (!backups_->uses_stores()) CloseStores();
  });
  if (!closed) tracer_.Event(Severity::kWarning, "CloseTimedOut", {});
}

void NodeProcess::Impl::CloseStores() {
  if (restart_ != nullptr) restart_->Stop();
  absl::Status status = hints_ != nullptr ? hints_->Close() : absl::OkStatus();
  if (engine_ != nullptr) status.Update(engine_->Close());
  if (!status.ok()) tracer_.Event(Severity::kError, "StoreCloseFailed", {{"status", status.ToString()}});
}

void NodeProcess::Impl::StopServers() {
  if (ports_.client != nullptr) ports_.client->Stop();
  if (clients_ != nullptr) clients_->Close();
  if (resp_ != nullptr) resp_->Close();
  if (memcached_ != nullptr) memcached_->Close();
  if (client_listener_ != nullptr) {
    client_listener_->Shutdown(std::chrono::system_clock::now() + kServerShutdownTime);
    client_listener_.reset();
  }
  if (links_ != nullptr) links_->Stop();
  if (hub_ != nullptr) hub_->Stop();
  if (ports_.peer != nullptr) ports_.peer->Stop();
  handshaker_.Stop();
  if (peers_ != nullptr) peers_->Close();
  if (callers_ != nullptr) callers_->Close();
  if (peer_listener_ != nullptr) {
    peer_listener_->Shutdown(std::chrono::system_clock::now() + kServerShutdownTime);
    peer_listener_.reset();
  }
}

void NodeProcess::Impl::StopLoops() {
  for (auto& loop : loops_) loop->Stop();
  for (auto& loop : loops_) loop->Join();
}

NodeProcess::NodeProcess(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
NodeProcess::~NodeProcess() = default;

absl::StatusOr<std::unique_ptr<NodeProcess>> NodeProcess::Start(const NodeConfig& config, Clock& clock,
                                                                SpdlogTracer& log, StopEvent& stop,
                                                                ServiceNotice& notice, SecurityFiles& security,
                                                                SettingsReader read_settings) {
  auto impl = std::make_unique<Impl>(config, clock, log, stop, notice, security);
  HENGE_RETURN_IF_ERROR(impl->Start(std::move(read_settings)));
  return std::unique_ptr<NodeProcess>(new NodeProcess(std::move(impl)));
}

const std::string& NodeProcess::client_listen() const { return impl_->config().client_listen; }
const std::string& NodeProcess::peer_listen() const { return impl_->config().peer_listen; }
const std::string& NodeProcess::resp_listen() const { return impl_->config().resp_listen; }
const std::string& NodeProcess::resp_cluster_listen() const { return impl_->config().resp_cluster_listen; }
const std::string& NodeProcess::resp_sentinel_listen() const { return impl_->config().resp_sentinel_listen; }
const std::string& NodeProcess::memcached_listen() const { return impl_->config().memcached_listen; }
const std::string& NodeProcess::site_listen() const { return impl_->config().site_listen; }
std::string NodeProcess::client_address() const { return ReachableAddress(client_listen()); }
std::string NodeProcess::peer_address() const { return ReachableAddress(peer_listen()); }
NodeView NodeProcess::View() { return impl_->View(); }
void NodeProcess::SetRates(const BackgroundBudgetOptions& rates) { impl_->node().SetRates(rates); }
bool NodeProcess::Shutdown(Duration patience) { return impl_->Shutdown(patience); }

}  // namespace henge
