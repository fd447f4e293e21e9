package org.trestle.feature.groups;

import java.time.Duration;
import java.util.List;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.ClusterTask;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.pubsub.PubSubFeature;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;

/** Lets the members of groups find their rooms through bookmarks, and learn of messages there without a session. */
final class GroupRoomsFeature implements Feature {
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);
    private static final int MAX_QUEUED_ROOMS = 1024;

    private final MucFeature muc;
    private final PubSubFeature pubsub;

    GroupRoomsFeature(MucFeature muc, PubSubFeature pubsub) {
        this.muc = muc;
        this.pubsub = pubsub;
    }

    @Override
    public ImplementedSpecification info() {
        return muc.info();
    }

    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of();
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        Cluster cluster = services.cluster();
        Tables tables = cluster.tables();
        muc.rooms()
                .listen(new GroupRoomNotifier(
                        tables,
                        context.storedMessages(),
                        context.route(),
                        BoundedExecutors.create("group-push", 1, MAX_QUEUED_ROOMS)));

        GroupBookmarkSync sync = new GroupBookmarkSync(
                tables, services.accounts(), pubsub.bookmarks(), BoundedExecutors.create("group-bookmarks", 1, 1));
        ClusterTask task = new ClusterTask(
                cluster,
                services.timers(),
                new BackgroundTaskHealth("group-bookmarks", services.registry()),
                sync::mayHaveWork,
                sync::run);
        for (String table : List.of(RoomGroups.TABLE, Membership.TABLE)) {
            context.untilClosed(tables.watch(table, (before, after) -> task.request(Duration.ZERO)));
        }
        task.repeatEvery(CHECK_INTERVAL);
        context.untilClosed(task::close);
    }
}
