package org.trestle.xmpp.feature.muc;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.feature.Description;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureInfo;
import org.trestle.xmpp.feature.FeatureSite;
import org.trestle.xmpp.feature.muc.commit.JoinScheduler;
import org.trestle.xmpp.feature.muc.commit.RoomBacklog;
import org.trestle.xmpp.feature.muc.commit.RoomWork;
import org.trestle.xmpp.feature.muc.delivery.RoomPace;
import org.trestle.xmpp.feature.muc.delivery.RoomVoice;
import org.trestle.xmpp.feature.muc.maintenance.RoomCleanup;
import org.trestle.xmpp.feature.muc.maintenance.RoomGuard;
import org.trestle.xmpp.feature.muc.maintenance.RoomShedder;
import org.trestle.xmpp.feature.muc.occupantid.OccupantIds;
import org.trestle.xmpp.feature.muc.protocol.RoomEntry;
import org.trestle.xmpp.feature.muc.protocol.RoomExtension;
import org.trestle.xmpp.feature.muc.protocol.RoomRequests;
import org.trestle.xmpp.feature.muc.store.RoomBook;
import org.trestle.xmpp.feature.muc.store.RoomLedger;
import org.trestle.xmpp.feature.muc.store.RoomLimits;
import org.trestle.xmpp.feature.muc.store.RoomNames;
import org.trestle.xmpp.feature.muc.store.RoomQuota;
import org.trestle.xmpp.feature.muc.store.RoomServices;
import org.trestle.xmpp.feature.muc.store.RoomTariff;
import org.trestle.xmpp.feature.muc.store.RoomWriter;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.route.DomainService;
import org.trestle.xmpp.session.Source;
import org.trestle.xmpp.session.Switchboard;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Multi-User Chat (XEP-0045). Builds and connects the parts of the room service. Rooms belong to the whole cluster, not
 * to one node.
 */
public final class MucFeature implements Feature {

    private @Nullable Rooms rooms;

    /** Returns the room API for features that are installed after this one. */
    public Rooms rooms() {
        return Objects.requireNonNull(rooms, "the MUC feature must be installed first");
    }

    @Override
    public FeatureInfo info() {
        return new FeatureInfo("XEP-0045", "Multi-User Chat", "1.35.1");
    }

    @Override
    public List<FeatureInfo> implemented() {
        return List.of(info(), OccupantIds.INFO);
    }

    @Override
    public void install(FeatureContext context) {
        Cluster cluster = context.site().cluster();
        Switchboard switchboard = context.switchboard();
        Timers timers = context.site().timers();
        RoomServices services =
                new RoomServices(cluster.tables(), context.site().domains());
        RoomBook book = new RoomBook(cluster.tables(), timers, context.site().registry());
        FeatureSite site = context.site();
        RoomTariff tariff = new RoomTariff(cluster.tables(), book, site.priorities());
        RoomLedger ledger = new RoomLedger(cluster.tables(), book, tariff);
        RoomQuota quota = new RoomQuota(cluster, book, tariff, ledger, site.registry());
        book.limits(new RoomLimits(cluster.tables(), book, quota));
        RoomWriter writer = new RoomWriter(cluster.tables(), quota);
        RoomCleanup cleanup = new RoomCleanup(site, book, ledger, writer);
        RoomPace deliveries = new RoomPace(timers::nanos, Runnable::run);
        RoomVoice voice = new RoomVoice(book, context.site().endpoints(), context.route(), deliveries);
        RoomWork work = new RoomWork(
                cluster.tables(),
                switchboard,
                new RoomPace(timers::nanos, cluster.tables()::together),
                writer,
                new RoomBacklog(site.registry()));
        RoomNames names = new RoomNames(cluster.tables());
        RoomEntry entry = new RoomEntry(book, names);
        List<RoomExtension> extensions = new CopyOnWriteArrayList<>();
        rooms = new Rooms(writer, book, entry, extensions, timers);
        JoinScheduler joins = new JoinScheduler(book, deliveries, timers, site.registry());
        RoomRequests requests = new RoomRequests(book, extensions, work, joins, entry, names, switchboard, timers);
        context.serve(new DomainService() {
            @Override
            public boolean serves(String domain) {
                return services.test(domain) || book.hasRules(domain);
            }

            @Override
            public void take(Stanza stanza, Jid to, @Nullable Source source) {
                requests.take(stanza, to, source);
            }
        });
        context.discovery()
                .items(asked -> services.of(asked).stream()
                        .map(domain -> new Description.Item(domain, null, "Rooms"))
                        .toList());
        context.untilClosed(cluster.tables().onSettled(voice::settled));
        context.site().endpoints().trackCommits(session -> lastNumber(book, session));
        context.untilClosed(book.follow((live, events) -> {
            voice.tell(live, events);
            cleanup.happened(live, events);
        }));
        context.untilClosed(ledger.follow());
        context.untilClosed(quota.follow());
        context.untilClosed(cleanup::close);
        quota.onPressure(new RoomShedder(site, book, ledger, quota, entry, writer)::relieve);
        RoomGuard guard = new RoomGuard(site, book, entry, writer, cleanup);
        context.untilClosed(guard.begin());
        context.untilClosed(services.follow(guard::closed));
    }

    /** The newest sequence number of the session over all its rooms. Numbers wrap around, so they are compared by difference. */
    private static int lastNumber(RoomBook book, String session) {
        return book.roomsOf(session).stream()
                .mapToInt(room -> room.lastNumber(session))
                .filter(number -> number != 0)
                .reduce((one, other) -> one - other > 0 ? one : other)
                .orElse(0);
    }
}
