package org.trestle.store.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.math.BigInteger;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.sim.SilentHost;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.Store;
import org.trestle.store.StoreConformance;
import org.trestle.store.StoreException;
import org.trestle.store.StoreOperation;
import org.trestle.store.replica.LimitExcess;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreCluster;
import org.trestle.store.replica.StoreFileEditor;
import org.trestle.store.replica.StoreLimits;
import org.trestle.testing.LoopbackCertificate;
import org.trestle.testing.PostgresServer;

/** The conformance suite with every archived record evicted to a real PostgreSQL, and the behavior that is specific to it. */
@Tag("system")
final class PostgresStoreTest extends StoreConformance {
    private static @Nullable PostgresServer shared;

    private PostgresServer server;
    private StoreCluster cluster;
    private ReplicatedStore store;
    private Tables tables;
    private PostgresArchiveStorage tier;
    private PostgresAdministration administration;
    private PostgresSettings settings;
    private PostgresDatabase database;

    @BeforeAll
    static void startServer() throws IOException {
        shared = new PostgresServer();
    }

    @AfterAll
    static void stopServer() throws IOException {
        if (shared != null) {
            shared.close();
        }
    }

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        server = Objects.requireNonNull(shared);
        server.start();
        cluster = new StoreCluster(directory, 1);
        store = cluster.node(0).store;
        tables = cluster.node(0).tables;
        tier = new PostgresArchiveStorage(
                store, cluster.node(0).cluster, cluster.node(0).clock, cluster.node(0).registry);
        administration = new PostgresAdministration(store, cluster.node(0).cluster);
        settings = newDatabase();
        database = new PostgresDatabase(settings.location());
    }

    @AfterEach
    void stop() throws Exception {
        tier.close();
        database.close();
        cluster.close();
    }

    private PostgresSettings newDatabase() throws IOException {
        return new PostgresSettings(
                PostgresLocation.of(server.newSchema(), PostgresServer.USER, PostgresServer.PASSWORD), 7);
    }

    private void enable() throws Exception {
        if (PostgresSettings.of(tables) == null) {
            assertTrue(await(tables.commit(administration.prepare(settings, false)))
                    .applied());
        }
    }

    @Override
    protected Store store() {
        return store;
    }

    @Override
    protected void advance(Duration by) {
        cluster.advance(by);
    }

    @Override
    protected void afterWrite() throws Exception {
        enable();
        ArchiveShipper shipper = new ArchiveShipper(store, tables);
        LatestStoreWritePosition head = Objects.requireNonNull(store.head());
        long shipped = shipper.shipBatch(database, head, PostgresDatabase.RESPONSE_TIMEOUT);
        assertEquals(head.sequence(), shipped);
        cluster.runUntil(
                () -> localRecords() == 0 || (shipper.evict(settings, Long.MAX_VALUE, shipped) && localRecords() == 0));
    }

    private long localRecords() throws Exception {
        return await(store.locally(copy -> copy.completeEngine().totals(null).archiveRecords(), 0L));
    }

    private void write(ArchiveIdentifier archive, String... texts) throws Exception {
        for (String text : texts) {
            await(store.write()
                    .append(List.of(new ArchiveEntry(archive, "")), bytes(text))
                    .commit());
        }
    }

    private String read(ArchiveQuery.Builder query) throws Exception {
        return String.join("", texts(await(store.query(query.build()))));
    }

    private long inDatabase() throws Exception {
        return database.transaction(sql -> sql.number("SELECT count(*) FROM trestle_records"));
    }

    @Test
    void existingArchivesMoveAndAnOutageAffectsOnlyOldHistory() throws Exception {
        write(ALICE, "a", "b");
        cluster.advance(Duration.ofDays(8));
        write(ALICE, "c", "d");
        List<String> ids = await(store.query(ArchiveQuery.of(ALICE).build())).records().stream()
                .map(ArchiveRecord::id)
                .toList();
        enable();
        cluster.runUntil(() -> localRecords() == 2);
        assertEquals(
                ids,
                await(store.query(ArchiveQuery.of(ALICE).build())).records().stream()
                        .map(ArchiveRecord::id)
                        .toList());
        assertEquals(2, administration.evictedRecords());

        server.stop();
        write(ALICE, "e");
        await(store.write().remove(ALICE, ids.get(0)).commit());
        cluster.runUntil(() -> tier.problem() != null);
        assertEquals("de", read(ArchiveQuery.of(ALICE).pageAfter(ids.get(2))));
        assertEquals("de", read(ArchiveQuery.of(ALICE).fromEnd(true).max(2)));
        assertEquals(
                "cde",
                read(ArchiveQuery.of(ALICE)
                        .start(cluster.now().minus(Duration.ofDays(7)).toEpochMilli())));
        for (ArchiveQuery.Builder old : List.of(
                ArchiveQuery.of(ALICE),
                ArchiveQuery.of(ALICE).fromEnd(true),
                ArchiveQuery.of(ALICE).pageAfter(ids.get(1)))) {
            assertEquals(StoreException.Reason.UNAVAILABLE, refusal(store.query(old.build())));
        }
        cluster.advance(Duration.ofDays(40));
        Instant end = cluster.now().plus(Duration.ofMinutes(5));
        cluster.runUntil(() -> cluster.now().isAfter(end));
        assertEquals(3, localRecords());

        server.start();
        cluster.runUntil(() -> tier.problem() == null);
        assertEquals("bcde", read(ArchiveQuery.of(ALICE)));
    }

    @Test
    void aQuerySeesWritesThatHaveNotBeenShipped() throws Exception {
        write(ALICE, "a");
        write(BOB, "x");
        afterWrite();
        write(ALICE, "b");
        assertEquals("ab", read(ArchiveQuery.of(ALICE)));
        assertEquals(List.of(ALICE, BOB), await(store.archivesAfter(new ArchiveIdentifier("", ""), 10)));
        assertEquals(2, await(store.totals(ALICE.owner())).archiveRecords());
        assertEquals(List.of(BOB), await(store.archivesAfter(ALICE, 1)));
        await(store.write().deleteOwner(ALICE.owner()).commit());
        assertEquals("", read(ArchiveQuery.of(ALICE)));
        assertEquals(1, inDatabase());
    }

    @Test
    void retentionAndQuotasApplyToEvictedRecords() throws Exception {
        write(BOB, "x");
        cluster.advance(Duration.ofDays(20));
        write(ALICE, "a", "b", "c", "d", "e");
        afterWrite();
        long threeRecords = 3 * (1 + PostgresWriter.RECORD_OVERHEAD_BYTES);
        StoreLimits limits = new StoreLimits(10, threeRecords, 1 << 20, 0, 0);
        assertEquals(new LimitExcess(1, 2 * threeRecords / 3), await(store.excess(limits)));
        await(limits.save(tables));
        cluster.runUntil(() -> inDatabase() == 3);
        assertEquals("cde", read(ArchiveQuery.of(ALICE)));
        assertEquals(
                new PostgresAdminOperations.Usage(1, 3, threeRecords, 0), administration.inspect(settings.location()));
    }

    @Test
    void aClockJumpExpiresNoEvictedRecordEarly() throws Exception {
        write(ALICE, "a");
        cluster.advance(Duration.ofDays(20));
        write(ALICE, "b");
        afterWrite();
        cluster.node(0).clock.setOffset(Duration.ofDays(365));
        await(new StoreLimits(10, 1 << 20, 1 << 20, 0, 0).save(tables));

        cluster.runUntil(() -> inDatabase() < 2);
        assertEquals("b", read(ArchiveQuery.of(ALICE)));
    }

    @Test
    void lostCommitsAreShippedAgainAndLostEvictedRecordsAreReported() throws Exception {
        write(ALICE, "a");
        afterWrite();
        long checkpoint = Objects.requireNonNull(store.head()).sequence();
        write(ALICE, "b");
        assertEquals("ab", read(ArchiveQuery.of(ALICE)));
        rewind(checkpoint);
        assertEquals("ab", read(ArchiveQuery.of(ALICE)));

        rewind(0);
        assertEquals(
                StoreException.Reason.UNAVAILABLE,
                refusal(store.query(ArchiveQuery.of(ALICE).build())));
        assertTrue(String.valueOf(tier.problem()).contains("already evicted"));
        assertThrows(PostgresAdminOperations.RefusedException.class, () -> administration.prepare(settings, false));
        await(tables.commit(administration.prepare(settings, true)));
        cluster.runUntil(() -> tier.problem() == null);
        assertEquals("b", read(ArchiveQuery.of(ALICE)));
    }

    @Test
    void aRoundOfBackgroundWorkDoesNotClearAFailureThatOccurredDuringIt() throws Exception {
        tier.close();
        AtomicBoolean roundStarted = new AtomicBoolean();
        CompletableFuture<Void> roundEnded = new CompletableFuture<>();
        // A round asks for the node's role, and then reads the settings to connect. Let a query fail at that moment.
        Tables failing = observed(Tables.class, tables, method -> {
            if (method.equals("get") && roundStarted.getAndSet(false)) {
                tier.failed(new SQLException("a query failed"));
            }
        });
        Cluster real = cluster.node(0).cluster;
        Cluster node = (Cluster) Proxy.newProxyInstance(
                Cluster.class.getClassLoader(), new Class<?>[] {Cluster.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("status")) {
                        roundStarted.set(true);
                    }
                    return method.getName().equals("tables") ? failing : method.invoke(real, arguments);
                });
        Timers timers = observed(Timers.class, cluster, method -> {
            if (method.equals("after")) {
                roundEnded.complete(null);
            }
        });
        tier = new PostgresArchiveStorage(store, node, timers, new SimpleMeterRegistry());
        enable();
        await(roundEnded);
        assertTrue(String.valueOf(tier.problem()).contains("a query failed"), tier.problem());
    }

    /** Returns a proxy that reports the name of each method before it calls the target. */
    private static <T> T observed(Class<T> type, T target, Consumer<String> observer) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    observer.accept(method.getName());
                    return method.invoke(target, arguments);
                }));
    }

    /** Puts the database back to an earlier operation, as a failover to a lagging replica does. */
    private void rewind(long sequence) throws SQLException {
        database.transaction(sql -> {
            sql.update("UPDATE trestle_progress SET shipped = ?", sequence);
            sql.update("DELETE FROM trestle_records WHERE sequence > ?", sequence);
            return true;
        });
    }

    @Test
    void aBacklogThatLacksARecordIsShippedOnlyByAnotherMember(@TempDir Path directory) throws Exception {
        try (StoreCluster pair = new StoreCluster(directory, 2)) {
            StoreCluster.Member damaged = pair.node(0);
            StoreCluster.Member intact = pair.node(1);
            for (String text : List.of("lost", "x".repeat(300_000), "x".repeat(300_000), "last")) {
                await(intact.store
                        .write()
                        .append(List.of(new ArchiveEntry(ALICE, "")), bytes(text))
                        .commit());
            }
            StoreFileEditor.execute(damaged, "DELETE FROM records WHERE sequence = 1");
            await(intact.tables.commit(
                    new PostgresAdministration(intact.store, intact.cluster).prepare(settings, false)));
            LatestStoreWritePosition head = Objects.requireNonNull(intact.store.head());

            StoreException refused = assertThrows(
                    StoreException.class,
                    () -> new ArchiveShipper(damaged.store, damaged.tables)
                            .shipBatch(database, head, PostgresDatabase.RESPONSE_TIMEOUT));
            assertEquals("the store of this node lacks records that another member has", refused.getMessage());
            assertEquals(0, inDatabase());

            new ArchiveShipper(intact.store, intact.tables)
                    .shipBatch(database, head, PostgresDatabase.RESPONSE_TIMEOUT);
            assertEquals(3, inDatabase());
        }
    }

    @Test
    void anotherClusterCannotUseTheDatabase(@TempDir Path directory) throws Exception {
        write(ALICE, "a");
        afterWrite();
        try (StoreCluster other = new StoreCluster(directory, 1)) {
            await(other.node(0).store.write().add(new StoreOperation.Clear()).commit());
            String message = refusalOf(() ->
                    new PostgresAdministration(other.node(0).store, other.node(0).cluster).prepare(settings, true));
            assertTrue(message.contains("another cluster") && !message.contains("drop"), message);
            ArchiveShipper intruder = new ArchiveShipper(other.node(0).store, other.node(0).tables);
            assertThrows(
                    SQLException.class,
                    () -> intruder.shipBatch(
                            database,
                            Objects.requireNonNull(other.node(0).store.head()),
                            PostgresDatabase.RESPONSE_TIMEOUT));
        }
        assertEquals("a", read(ArchiveQuery.of(ALICE)));
    }

    private static String refusalOf(Executable operation) {
        return String.valueOf(assertThrows(PostgresAdminOperations.RefusedException.class, operation)
                .getMessage());
    }

    private static PostgresLocation location(String url) {
        return PostgresLocation.of(url, PostgresServer.USER, PostgresServer.PASSWORD);
    }

    private void use(String url) {
        database.close();
        settings = new PostgresSettings(location(url), 7);
        database = new PostgresDatabase(settings.location());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClusterReconnectsToItsOwnDatabase(boolean disconnectedByAnEarlierRelease) throws Exception {
        write(ALICE, "a", "b");
        write(BOB, "x");
        afterWrite();
        String loss = administration.lossOfUsing(newDatabase().location());
        assertTrue(String.valueOf(loss).startsWith("3 archived messages before"), loss);

        await(tables.commit(administration.disconnect()));
        if (disconnectedByAnEarlierRelease) {
            await(tables.commit(
                    Change.of().delete(PostgresSettings.TABLE, "former-horizon").build()));
        }
        write(ALICE, "c");
        await(store.write().deleteOwner(BOB.owner()).commit());
        assertEquals("c", read(ArchiveQuery.of(ALICE)));

        assertNull(administration.lossOfUsing(settings.location()));
        enable();
        cluster.runUntil(() -> tier.problem() == null);
        assertEquals("abc", read(ArchiveQuery.of(ALICE)));
        assertEquals("", read(ArchiveQuery.of(BOB)));
    }

    @Test
    void aDatabaseThatHasMissedForgottenDeletionsIsRefused() throws Exception {
        write(BOB, "x");
        afterWrite();
        await(tables.commit(administration.disconnect()));
        await(store.write().deleteOwner(BOB.owner()).commit());
        cluster.advance(Duration.ofDays(40));
        write(ALICE, "a");
        cluster.runUntil(() ->
                await(store.locally(copy -> copy.completeEngine().scan(0, 0, 1).forgottenThrough(), 0L)) > 0);
        String message = refusalOf(this::enable);
        assertTrue(message.contains("deleted messages would reappear"), message);
    }

    @Test
    void aFailoverToALaggingStandbyLosesNothing() throws Exception {
        try (PostgresServer standby = server.newStandby()) {
            use(settings.location().url().replace("://", "://" + standby.address() + ","));
            write(ALICE, "a");
            afterWrite();
            String schema = settings.location().parameter("currentSchema");
            cluster.runUntil(() -> holds(standby, "(SELECT count(*) FROM " + schema + ".trestle_records) = 1"));
            standby.execute("ALTER SYSTEM SET primary_conninfo = ''");
            standby.execute("SELECT pg_reload_conf()");
            cluster.runUntil(() -> holds(standby, "NOT EXISTS (SELECT FROM pg_stat_wal_receiver)"));
            write(ALICE, "b", "c");
            assertEquals("abc", read(ArchiveQuery.of(ALICE)));

            server.stop();
            write(ALICE, "d");
            assertTrue(holds(standby, "(SELECT count(*) FROM " + schema + ".trestle_records) = 1"));
            standby.promote();
            cluster.runUntil(() -> holds(standby, "(SELECT count(*) FROM " + schema + ".trestle_records) = 4"));
            cluster.runUntil(() -> tier.problem() == null);
            assertEquals("abcd", read(ArchiveQuery.of(ALICE)));
        }
    }

    @Test
    void aSilentHostBeforeThePrimaryCausesNoFailure() throws Exception {
        try (SilentHost silent = new SilentHost()) {
            use(settings.location().url().replace("://", "://" + silent.address() + ","));
            assertEquals(1, (long) database.<Long>transaction(sql -> 1L));
            assertEquals(1, (long) PostgresDatabase.<Long>once(settings.location(), sql -> 1L));
        }
    }

    private static boolean holds(PostgresServer server, String condition) {
        try {
            server.execute("DO $$ BEGIN ASSERT " + condition + "; END $$");
            return true;
        } catch (IOException isFalse) {
            return false;
        }
    }

    @Test
    void worksBehindPgBouncerInTransactionMode() throws Exception {
        use(settings.location().url().replace(server.address(), server.startPooler()));
        // By default, the driver would name a prepared statement when it is used for the fifth time.
        for (int i = 1; i <= 8; i++) {
            write(ALICE, "a");
            afterWrite();
            assertEquals("a".repeat(i), read(ArchiveQuery.of(ALICE)));
        }
        assertNull(tier.problem());
        assertTrue(holds(
                server,
                "(SELECT count(*) FROM " + settings.location().parameter("currentSchema") + ".trestle_records) = 8"));
    }

    @Test
    void verifiesTheServerAsLibpqDoes(@TempDir Path directory) throws Exception {
        String own = "&sslrootcert=" + server.certificate().certificate();
        String other = "&sslrootcert="
                + LoopbackCertificate.create(directory.resolve("other.crt"), directory.resolve("other.key"))
                        .certificate();
        String url = settings.location().url();
        String otherName = url.replace("127.0.0.1", "localhost");
        for (String accepted : List.of(
                url + "&sslmode=require",
                otherName + "&sslmode=require" + own,
                otherName + "&sslmode=verify-ca" + own,
                url + "&sslmode=verify-full&prepareThreshold=0" + own)) {
            assertEquals(
                    1,
                    PostgresDatabase.<Long>once(
                            location(accepted),
                            sql -> sql.number("SELECT count(*) FROM pg_stat_ssl WHERE ssl AND pid = pg_backend_pid()")),
                    accepted);
        }
        for (String refused : List.of(
                url + "&sslmode=require" + other,
                url + "&sslmode=verify-ca" + other,
                otherName + "&sslmode=verify-full" + own,
                url + "&sslrootcert=system")) {
            String message = refusalOf(() -> administration.inspect(location(refused)));
            assertTrue(message.contains("PKIX") || message.contains("could not be verified"), message);
        }
        assertThrows(IllegalArgumentException.class, () -> location(url + "&sslmode=require&sslrootcert=system"));
    }

    @Test
    void storesAnyIdAndPeer() throws Exception {
        String odd = "\0'😀" + new BigInteger(40_000, new Random(1)).toString(36);
        await(store.write()
                .importRecord(new ArchiveEntry(ALICE, odd), odd, 0, bytes("a"))
                .commit());
        afterWrite();
        assertEquals("a", read(ArchiveQuery.of(ALICE).ids(List.of(odd)).peer(odd)));
    }

    @Test
    void migratesTheSchemaAndRefusesANewerOne() throws Exception {
        List<String> next = Stream.concat(
                        PostgresSchema.MIGRATIONS.stream(),
                        Stream.of("ALTER TABLE trestle_archives ADD COLUMN note text"))
                .toList();
        assertEquals(next.size(), database.<Long>transaction(sql -> {
            PostgresSchema.migrate(sql, next);
            PostgresSchema.migrate(sql, next);
            return sql.number("SELECT count(*) FROM trestle_migrations");
        }));
        assertTrue(String.valueOf(assertThrows(PostgresAdminOperations.RefusedException.class, this::enable)
                        .getMessage())
                .contains("upgrade this node"));
    }

    @Test
    void errorsNameTheCauseButNoSecret() {
        PostgresSettings wrong = new PostgresSettings(
                new PostgresLocation(settings.location().url(), PostgresServer.USER, "hunter2"), 7);
        String message = String.valueOf(
                assertThrows(PostgresAdminOperations.RefusedException.class, () -> administration.prepare(wrong, false))
                        .getMessage());
        assertTrue(message.contains("password authentication failed") && !message.contains("hunter2"), message);
        for (String url : List.of(
                "postgres://u:hunter2@h/d",
                "postgresql://h/d?password=hunter2",
                "postgresql://h/d?socketFactory=hunter2",
                "postgresql://hunter2",
                "mysql://h/hunter2")) {
            assertFalse(String.valueOf(
                            assertThrows(IllegalArgumentException.class, () -> PostgresLocation.of(url, "u", ""))
                                    .getMessage())
                    .contains("hunter2"));
        }
        assertEquals(
                "postgresql://a:5433,[::1]/d?sslmode=require",
                PostgresLocation.of(" JDBC:PostgreSQL://a:5433,[::1]/d?sslmode=require\n", "u", "")
                        .url());
    }
}
