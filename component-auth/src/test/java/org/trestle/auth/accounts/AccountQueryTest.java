package org.trestle.auth.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.auth.accounts.AccountQuery.Kind;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.sim.LocalTables;

final class AccountQueryTest {
    private static final int PAGE = 50;

    private final LocalTables tables = new LocalTables();
    private final KeyDerivation derivation = new KeyDerivation(new SecureRandom(), 1, 16);
    private final ReplicatedAccountStore accounts = new ReplicatedAccountStore(
            tables, derivation, InstantSource.system(), ServedDomains.ANY, new DeletedAccountTombstones(tables));

    @AfterEach
    void close() {
        derivation.close();
    }

    private void add(String jid, boolean admin) {
        accounts.add(jid, "top-secret", admin).toCompletableFuture().join();
    }

    private String find(String search, Kind kind, int offset, int limit) {
        AccountQuery.Page page = accounts.find(new AccountQuery(search, kind, offset, limit));
        return page.accounts().stream().map(Account::jid).toList() + " of " + page.total();
    }

    @Test
    void filtersAndPages() {
        add("ren\u00e9@example.com", false);
        add("alice@example.com", true);
        add("bob@example.net", false);
        accounts.addGuest("guest@example.com", "secret", Instant.now().plus(Duration.ofDays(1)))
                .toCompletableFuture()
                .join();
        accounts.enable("bob@example.net", false).toCompletableFuture().join();

        assertEquals("[bob@example.net, guest@example.com] of 4", find("", Kind.ALL, 1, 2));
        assertEquals("[] of 4", find("", Kind.ALL, Integer.MAX_VALUE, Integer.MAX_VALUE));
        assertEquals("[guest@example.com] of 3", find(".COM", Kind.ALL, 1, 1));
        assertEquals("[ren\u00e9@example.com] of 1", find(" RENE\u0301 ", Kind.ALL, 0, PAGE));
        assertEquals("[alice@example.com] of 1", find("", Kind.ADMIN, 0, PAGE));
        assertEquals("[bob@example.net] of 1", find("", Kind.DISABLED, 0, PAGE));
        assertEquals("[guest@example.com] of 1", find("", Kind.GUEST, 0, PAGE));
        assertEquals("[] of 0", find("alice", Kind.DISABLED, 0, PAGE));
    }

    /** Allocated memory measures the work without depending on the speed of the host. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void theCostOfAPageDoesNotGrowWithTheTable() {
        add("user100000@example.com", false);
        fill(1, 1_000);
        List<Long> small = costs(1_000);
        fill(1_000, 100_000);
        List<Long> large = costs(100_000);
        for (int i = 0; i < small.size(); i++) {
            assertTrue(
                    large.get(i) < 2 * small.get(i), "bytes with 1,000 users: " + small + ", with 100,000: " + large);
        }
        assertEquals("[user199999@example.com] of 100000", find("", Kind.ALL, 99_999, PAGE));
    }

    /** Returns the bytes allocated for the last page with the number of users, and for a search that matches all. */
    private List<Long> costs(int users) {
        return List.of(
                allocatedBy(() -> find("", Kind.ALL, accounts.size() - PAGE, PAGE)),
                allocatedBy(() -> find("user", Kind.ALL, users - PAGE, PAGE)));
    }

    private static long allocatedBy(Runnable work) {
        work.run(); // The first run also loads classes.
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        work.run();
        return threads.getCurrentThreadAllocatedBytes() - before;
    }

    /** Copies the first user's row, because deriving keys would take minutes. */
    private void fill(int from, int to) {
        byte[] row = Objects.requireNonNull(tables.get(ReplicatedAccountStore.TABLE, "user100000@example.com"))
                .value();
        for (int first = from; first < to; first += 500) {
            Change.Builder change = Change.of();
            for (int i = first; i < Math.min(to, first + 500); i++) {
                change.put(ReplicatedAccountStore.TABLE, "user" + (100_000 + i) + "@example.com", row);
            }
            assertTrue(
                    tables.commit(change.build()).toCompletableFuture().join().applied());
        }
    }
}
