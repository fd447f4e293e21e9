package org.trestle.xmpp.route;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;
import org.trestle.xmpp.session.DrainingNodes;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Source;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Routes stanzas to components, and exchanges the related control frames with other nodes. XEP-0114 has no
 * acknowledgements, so a stanza counts as delivered once it is written to the component's socket. Until then, the
 * sender's node can resend it to the next connection. Thread-safe.
 */
final class ComponentRoutes implements Directory.Listener {
    private final Cluster cluster;
    private final BusLink link;
    private final Receipts receipts;
    private final MovingComponents moving;
    private final ComponentWays ways;
    private final ComponentRules rules;
    private final List<Subscription> subscriptions;
    /** Whether all nodes send delivery receipts for components. */
    private volatile boolean tracks;

    /** @param unknown handles a stanza whose delivery outcome cannot be determined */
    ComponentRoutes(
            RouterParts parts,
            BusLink link,
            Delivery delivery,
            Bounces bounces,
            RouteMeters meters,
            Consumer<Transit> unknown) {
        this.cluster = parts.cluster();
        this.link = link;
        Directory directory = cluster.directory();
        receipts = new Receipts(link);
        moving = new MovingComponents(
                directory,
                new DrainingNodes(cluster.tables()),
                link::loop,
                transit -> take(transit, null),
                parts.memory(),
                meters);
        ways = new ComponentWays(directory, link, moving, parts.memory(), this::take, unknown);
        rules = new ComponentRules(directory, delivery, bounces, moving, parts.endpoints(), ways, () -> tracks);
        seeLevel();
        subscriptions = List.of(directory.listen(moving), directory.listen(this), cluster.onServing(ways::serving));
    }

    private void seeLevel() {
        tracks = cluster.level() >= Cluster.RECEIPTS;
    }

    private void take(Transit transit, @Nullable String without) {
        take(Router.receiver(transit.stanza()).domain(), transit, without);
    }

    /**
     * See {@link ComponentRules#take}. This switches to the sender's event loop, which keeps the stanzas of one sender
     * in order.
     */
    void take(String domain, Transit transit, @Nullable String without) {
        if (transit.source() instanceof Endpoint source) {
            if (source.loop().inEventLoop()) {
                rules.take(domain, transit, without);
            } else {
                source.afterwards(() -> rules.take(domain, transit, without));
            }
            return;
        }
        EventExecutor loop = link.loop();
        if (loop.inEventLoop()) {
            rules.take(domain, transit, without);
        } else {
            try {
                loop.execute(() -> rules.take(domain, transit, without));
            } catch (RejectedExecutionException stopped) {
                return; // The event loop has shut down, so there is no sender left to notify.
            }
        }
    }

    /** Rechecks the feature level before routing to the new connection, because its node may not send receipts. */
    @Override
    public void attached(Attachment attachment) {
        seeLevel();
    }

    /** Waits for the lost node's last frames before resending, because they may contain receipts. */
    @Override
    public void nodeLost(NodeId node) {
        cluster.bus().whenSilent(node, () -> ways.lost(node));
    }

    /** Handles a control frame about components. Returns false for any other frame. */
    boolean hear(Frame frame) {
        if (frame instanceof Frame.Written written) {
            ways.written(written);
        } else if (frame instanceof Frame.Over over) {
            ways.over(over.connection());
        } else if (frame instanceof Frame.Away away) {
            moving.away(away.domain());
        } else {
            return false;
        }
        return true;
    }

    RemoteSource.Receipt receipt(Frame.Tracked tracked) {
        return new RemoteSource.Receipt(receipts, tracked.way(), tracked.number());
    }

    boolean isOwn(long way) {
        return ways.isOwn(way);
    }

    /** See {@link org.trestle.xmpp.session.Switchboard#tellWritten}. */
    void tellWritten() {
        receipts.tell();
    }

    /** See {@link org.trestle.xmpp.session.Switchboard#unwritten}. */
    void unwritten(Stanza stanza, Source source, String connection) {
        Transit transit = new Transit(stanza, source, 1);
        if (!RemoteSource.caresFor(transit)) {
            take(transit, connection);
        }
    }

    /** See {@link org.trestle.xmpp.session.Switchboard#away}. */
    void away(String domain) {
        moving.away(domain);
        toOthers(() -> FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.Away(domain)));
    }

    /** See {@link org.trestle.xmpp.session.Switchboard#over}. */
    void over(String connection) {
        receipts.tellNow(); // No receipt for this connection may follow the next frame.
        toOthers(() -> FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.Over(connection)));
    }

    private void toOthers(Supplier<ByteBuf> frame) {
        if (tracks) {
            for (ClusterStatus.Peer peer : cluster.status().peers()) {
                NodeId node = peer.id();
                if (peer.up() && !node.equals(cluster.self())) {
                    link.say(node, frame.get());
                }
            }
        }
    }

    /** Called about once a second. */
    void tick() {
        seeLevel();
        ways.tick();
        moving.tick();
    }

    void close() {
        subscriptions.forEach(Subscription::close);
    }
}
