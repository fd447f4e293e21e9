package org.trestle.feature.muc;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.domains.MucServiceDomains;
import org.trestle.feature.muc.commit.ComponentPresencePacer;
import org.trestle.feature.muc.commit.JoinScheduler;
import org.trestle.feature.muc.commit.LargeStanzaRateLimiter;
import org.trestle.feature.muc.commit.RoomBacklogLimiter;
import org.trestle.feature.muc.commit.RoomCommitter;
import org.trestle.feature.muc.delivery.RoomBroadcaster;
import org.trestle.feature.muc.maintenance.RoomArchiveCleaner;
import org.trestle.feature.muc.maintenance.RoomCleanup;
import org.trestle.feature.muc.maintenance.RoomMemoryReclaimer;
import org.trestle.feature.muc.maintenance.StaleOccupantCleaner;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.occupantid.OccupantIds;
import org.trestle.feature.muc.protocol.RemoteOccupantLimiter;
import org.trestle.feature.muc.protocol.RoomExtension;
import org.trestle.feature.muc.protocol.RoomPresenceHandler;
import org.trestle.feature.muc.protocol.RoomStanzaDispatcher;
import org.trestle.feature.muc.store.BanReasonStore;
import org.trestle.feature.muc.store.QuotaCheckingRoomWriter;
import org.trestle.feature.muc.store.RaftRoomLog;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.feature.muc.store.RoomArchive;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.feature.muc.store.RoomLog;
import org.trestle.feature.muc.store.RoomMemoryAccounting;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator;
import org.trestle.feature.muc.store.RoomQuota;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.DeliveryServices;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.order.StanzaPath;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.route.ServiceDomainStanzaHandler;

/**
 * Multi-User Chat (XEP-0045). Builds and connects the parts of the room service. Rooms belong to the whole cluster, not
 * to one node.
 */
public final class MucFeature implements Feature {

    private @Nullable Rooms rooms;
    private @Nullable RoomOperatorActions operatorActions;

    /** Returns the room API for features that are installed after this one. */
    public Rooms rooms() {
        return Objects.requireNonNull(rooms, "the MUC feature must be installed first");
    }

    public RoomOperatorActions operatorActions() {
        return Objects.requireNonNull(operatorActions, "the MUC feature must be installed first");
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0045", "Multi-User Chat", "1.35.1");
    }

    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of(info(), OccupantIds.INFO);
    }

    @Override
    public void install(FeatureContext context) {
        Cluster cluster = context.services().cluster();
        StanzaRouter router = context.router();
        Timers timers = context.services().timers();
        MucServiceDomains services =
                new MucServiceDomains(cluster.tables(), context.services().domains());
        RoomStore store =
                new RoomStore(cluster.tables(), timers, context.services().registry());
        FeatureServices featureServices = context.services();
        RoomMemoryQuotaCalculator costModel =
                new RoomMemoryQuotaCalculator(cluster.tables(), store, featureServices.priorities());
        RoomMemoryAccounting ledger = new RoomMemoryAccounting(cluster.tables(), store, costModel);
        RoomQuota quota = new RoomQuota(cluster, store, costModel, ledger, featureServices.registry());
        store.limits(new RoomLimits(cluster.tables(), store, quota, featureServices.accounts()::isAdmin));
        store.archive(new RoomArchive(featureServices, store));
        RoomLog log = new RaftRoomLog(cluster.tables(), store);
        QuotaCheckingRoomWriter writer = new QuotaCheckingRoomWriter(log, quota);
        RoomCleanup cleanup = new RoomCleanup(featureServices, store, ledger, writer);
        DeliveryServices delivery = featureServices.delivery();
        RoomBroadcaster broadcaster =
                new RoomBroadcaster(store, context.services().endpoints(), context.route(), delivery);
        RoomCommitter committer = new RoomCommitter(
                store,
                log,
                router,
                delivery.commits(),
                writer,
                new RoomBacklogLimiter(featureServices.registry()),
                new LargeStanzaRateLimiter(timers::nanos),
                new ComponentPresencePacer(featureServices, store));
        ReservedNicknames names = new ReservedNicknames(cluster.tables());
        RemoteOccupantLimiter remoteOccupants = new RemoteOccupantLimiter(store, delivery.federation());
        RoomPresenceHandler presenceHandler = new RoomPresenceHandler(store, names, remoteOccupants);
        List<RoomExtension> extensions = new CopyOnWriteArrayList<>();
        rooms = new Rooms(
                writer,
                store,
                presenceHandler,
                extensions,
                cleanup,
                timers,
                new BackgroundTaskHealth("room-destruction", featureServices.registry()));
        JoinScheduler joins = new JoinScheduler(store, delivery.fromLog(), timers, featureServices.registry());
        RoomStanzaDispatcher requests = new RoomStanzaDispatcher(
                store,
                extensions,
                committer,
                joins,
                presenceHandler,
                names,
                new BanReasonStore(cluster),
                router,
                timers);
        operatorActions = new LiveRoomOperatorActions(store, requests, writer, timers);
        context.serve(
                "conference", AccessRule.AUTHENTICATED.costing(RequestCost.STORE), new ServiceDomainStanzaHandler() {
                    @Override
                    public boolean serves(String domain) {
                        return services.test(domain) || store.hasRules(domain);
                    }

                    @Override
                    public boolean archivesPrivateMessages(String domain) {
                        return !store.hasRules(domain); // The meetings of Jitsi Meet leave no record.
                    }

                    @Override
                    public boolean federates(String domain) {
                        return !store.hasRules(domain); // Other servers cannot reach the rooms of Jitsi Meet.
                    }

                    @Override
                    public void handle(Stanza stanza, Jid to, @Nullable StanzaSource source) {
                        requests.handle(stanza, to, source);
                    }

                    @Override
                    public StanzaPath pathOf(Stanza stanza, Jid to) {
                        return requests.pathOf(stanza, to);
                    }

                    @Override
                    public @Nullable List<Jid> otherUsersAffectedBy(Stanza stanza, Jid to) {
                        return RoomStanzaDispatcher.otherUsersAffectedBy(stanza, to);
                    }

                    @Override
                    public List<Jid> realAddressesOf(Jid address) {
                        if (!(address.bare() instanceof BareJid room)) {
                            return List.of();
                        }
                        String nickname = address.resource();
                        Collection<Occupant> occupants = nickname == null
                                ? store.at(room).occupants()
                                : store.at(room).sessions(nickname);
                        return occupants.stream().<Jid>map(Occupant::jid).toList();
                    }
                });
        context.discovery()
                .items(queriedDomain -> services.of(queriedDomain).stream()
                        .map(domain -> new DiscoInfo.Item(domain, null, "Rooms"))
                        .toList());

        context.route().lastRoomMessage(session -> lastNumber(store, session));
        context.whileSessionsRemain(log.follow(
                (live, events) -> {
                    broadcaster.broadcast(live, events);
                    cleanup.onEvents(live, events);
                },
                delivery.fromLog()::settled));
        context.untilClosed(new RoomArchiveCleaner(featureServices, store).start());
        remoteOccupants.start();
        context.untilClosed(ledger.follow());
        context.untilClosed(cleanup::close);
        quota.onPressure(
                new RoomMemoryReclaimer(featureServices, store, ledger, quota, presenceHandler, writer)::reclaim);
        StaleOccupantCleaner occupantCleaner =
                new StaleOccupantCleaner(featureServices, context.reach(), store, presenceHandler, writer, cleanup);
        context.untilClosed(occupantCleaner.start());
        context.untilClosed(services.follow(occupantCleaner::serviceDisabled));
    }

    /**
     * Returns the sequence number of the session's most recent message in any of its rooms, or 0 if there is none.
     * Sequence numbers wrap around, so they are compared by subtraction.
     */
    private static int lastNumber(RoomStore store, String session) {
        return store.roomsOf(session).stream()
                .mapToInt(room -> room.lastNumber(session))
                .filter(number -> number != 0)
                .reduce((one, other) -> one - other > 0 ? one : other)
                .orElse(0);
    }
}
