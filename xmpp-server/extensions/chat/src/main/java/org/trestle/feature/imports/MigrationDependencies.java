package org.trestle.feature.imports;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.security.SecureRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.AccountImportExport;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.blocking.BlockListImportExport;
import org.trestle.feature.groups.GroupImportExport;
import org.trestle.feature.mam.ArchivePrefsImportExport;
import org.trestle.feature.muc.maintenance.PersistentRoomImporter;
import org.trestle.feature.offline.OfflineMessageImportExport;
import org.trestle.feature.pubsub.AccountPepDataAccess;
import org.trestle.feature.roster.RosterImportExport;
import org.trestle.store.Store;

/** The parts of a node that an import writes to and an export reads from. */
public record MigrationDependencies(
        Cluster cluster,
        Accounts accounts,
        ClusterWideSettingsStore settings,
        Store store,
        Timers timers,
        SecureRandom random) {

    public AccountImportExport credentials() {
        return accounts.transfer();
    }

    public RosterImportExport rosters() {
        return new RosterImportExport(cluster.tables());
    }

    public BlockListImportExport blockLists() {
        return new BlockListImportExport(cluster.tables());
    }

    public OfflineMessageImportExport offlineMessages() {
        return new OfflineMessageImportExport(cluster.tables());
    }

    public ArchivePrefsImportExport archivePreferences() {
        return new ArchivePrefsImportExport(cluster.tables());
    }

    public PersistentRoomImporter rooms() {
        return new PersistentRoomImporter(cluster, random);
    }

    public GroupImportExport groups() {
        return new GroupImportExport(cluster);
    }

    public AccountPepDataAccess content(Executor executor) {
        return new AccountPepDataAccess(cluster, store, timers, executor);
    }

    /** Returns a bounded thread pool for one import or export. Its threads end when they are idle. */
    public static ThreadPoolExecutor pool(int threads) {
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
