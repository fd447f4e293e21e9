package org.trestle.node.migration;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.security.SecureRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.trestle.auth.accounts.AccountTransfer;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.time.Timers;
import org.trestle.node.settings.SharedSettings;
import org.trestle.store.Store;
import org.trestle.xmpp.feature.blocking.BlockListTransfer;
import org.trestle.xmpp.feature.mam.ArchivePreferenceTransfer;
import org.trestle.xmpp.feature.muc.maintenance.RoomTransfer;
import org.trestle.xmpp.feature.offline.OfflineTransfer;
import org.trestle.xmpp.feature.pubsub.AccountContent;
import org.trestle.xmpp.feature.roster.RosterTransfer;

/** The parts of a node that an import writes to and an export reads from. */
public record MigrationDependencies(
        Cluster cluster, Accounts accounts, SharedSettings settings, Store store, Timers timers, SecureRandom random) {

    AccountTransfer credentials() {
        return accounts.transfer(cluster::level);
    }

    RosterTransfer rosters() {
        return new RosterTransfer(cluster.tables());
    }

    BlockListTransfer blockLists() {
        return new BlockListTransfer(cluster.tables());
    }

    OfflineTransfer offlineMessages() {
        return new OfflineTransfer(cluster.tables());
    }

    ArchivePreferenceTransfer archivePreferences() {
        return new ArchivePreferenceTransfer(cluster.tables());
    }

    RoomTransfer rooms() {
        return new RoomTransfer(cluster.tables(), random);
    }

    AccountContent content(Executor executor) {
        return new AccountContent(cluster, store, timers, executor);
    }

    /** Returns a bounded thread pool for one import or export. Its threads end when they are idle. */
    static ThreadPoolExecutor pool(int threads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads,
                threads,
                5,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory("migration", true));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
