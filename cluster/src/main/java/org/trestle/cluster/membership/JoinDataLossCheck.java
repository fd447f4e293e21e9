package org.trestle.cluster.membership;

import com.google.common.collect.Lists;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TableKind;
import org.trestle.cluster.api.Tables;

/**
 * The joining node's side of {@link TableDiffProtocol}, which determines the data that joining would lose. A large table is
 * compared by ranges first and then row by row where ranges differ, so a node that rejoins with the cluster's own data
 * needs only a few requests.
 */
final class JoinDataLossCheck {
    /** Tables that backups contain, but that the nodes maintain themselves. A node that has left holds outdated copies. */
    private static final Set<String> MAINTAINED_BY_NODES = Set.of(
            "of-account.last-seen",
            "of-account.revocations",
            "of-account.correspondents",
            "of-account.group-bookmarks",
            "of-account.ldap-profile",
            "of-account.oidc-grant",
            "room-events",
            "bridge-calls",
            "bridge-placements",
            "bridge-homes",
            "components.seen");

    /** The only live state that somebody has entered, and would miss. */
    private static final Set<String> ENTERED_LIVE_STATE = Set.of("backup-schedule", "invitations", "store-database");

    /**
     * The keys of rows that nobody has entered: the setting that a new node gives itself, which an upgraded cluster lacks,
     * and the results of backups.
     */
    private static final Map<String, Set<String>> GENERATED_ROWS =
            Map.of("settings", Set.of("api.cisco_page_sizes"), "backup-schedule", Set.of("state"));

    /**
     * The tables of operator accounts. Only the keys (account names) of their rows are compared with the cluster's
     * rows. To set up a cluster over SSH, an operator must first create an account on each node, so accounts with the
     * same name are assumed to belong to the same person.
     */
    private static final Set<String> MATCHED_BY_NAME = Set.of("operators", "operators.ssh");

    private final String invitation;
    private final Function<byte[], CompletionStage<byte[]>> member;
    private final JoinDataLossReport losses = new JoinDataLossReport();
    private final Set<String> replaced = new TreeSet<>();

    /** @param member sends an encoded {@link TableDiffProtocol.DiffRequest} to a member and returns the response */
    JoinDataLossCheck(String invitation, Function<byte[], CompletionStage<byte[]>> member) {
        this.invitation = invitation;
        this.member = member;
    }

    /**
     * Finds the local rows that the cluster lacks or stores with another value. Tables whose name begins with a dot are
     * skipped, because the nodes generate their contents and no operator would miss them.
     */
    CompletionStage<JoinDataLossReport> run(Tables tables, Iterable<String> names) {
        Set<String> temporary = tables.catalog().temporaryOwners(tables);
        CompletionStage<Void> done = CompletableFuture.completedFuture(null);
        for (String name : names) {
            if (isCompared(tables, name)) {
                done = done.thenCompose(before -> table(name, enteredRows(tables, name, temporary)));
            }
        }
        return done.thenApply(all -> losses);
    }

    private static boolean isCompared(Tables tables, String table) {
        return !table.startsWith(".")
                && !MAINTAINED_BY_NODES.contains(table)
                && (tables.catalog().kindOf(table) != TableKind.LIVE_STATE || ENTERED_LIVE_STATE.contains(table));
    }

    /** Returns a digest of everything that a join could lose, or an empty string if there is nothing. */
    static String digest(Tables tables, Set<String> names) {
        Set<String> temporary = tables.catalog().temporaryOwners(tables);
        MessageDigest digest = Digests.sha256();
        boolean hasData = false;
        for (String name : new TreeSet<>(names)) {
            List<Row> rows = isCompared(tables, name) ? enteredRows(tables, name, temporary) : List.of();
            if (!rows.isEmpty()) {
                hasData = true;
                digest.update(name.getBytes(StandardCharsets.UTF_8));
                digest.update(TableDiffProtocol.hash(rows));
            }
        }
        Row records = storePosition(tables);
        if (records != null) {
            digest.update(records.value());
        }
        return hasData || records != null ? HexFormat.of().formatHex(digest.digest()) : "";
    }

    /** Returns the row that exists once the store has received a record, such as an archived message. */
    static @Nullable Row storePosition(Tables tables) {
        return tables.get(LatestStoreWritePosition.TABLE, LatestStoreWritePosition.KEY);
    }

    private static List<Row> enteredRows(Tables tables, String name, Set<String> temporaryOwners) {
        Set<String> generated = GENERATED_ROWS.getOrDefault(name, Set.of());
        return tables.rows(name).stream()
                .filter(row -> !generated.contains(row.key())
                        && !temporaryOwners.contains(row.key().split("/", 2)[0]))
                .toList();
    }

    /**
     * Returns the names of the operator accounts that exist both on this node and in the cluster. Joining replaces each
     * of them with the cluster's account, which may have a different password.
     */
    Set<String> replaced() {
        return replaced;
    }

    private CompletionStage<Void> byName(String name, List<Row> rows) {
        Set<String> others = new TreeSet<>();
        return each(TableDiffProtocol.requests(invitation, name, rows), (request, missing) -> others.addAll(missing))
                .thenCompose(compared -> each(
                        TableDiffProtocol.requests(
                                invitation,
                                TableDiffProtocol.KEYS_PREFIX + name,
                                rows.stream()
                                        .filter(row -> others.contains(row.key()))
                                        .toList()),
                        (request, missing) -> {
                            losses.add(name, missing);
                            missing.forEach(others::remove);
                        }))
                .thenRun(() -> replaced.addAll(others));
    }

    private CompletionStage<Void> table(String name, List<Row> rows) {
        if (MATCHED_BY_NAME.contains(name)) {
            return byName(name, rows);
        }
        if (rows.size() <= TableDiffProtocol.ROWS_PER_RANGE) {
            return rowByRow(name, rows);
        }
        Set<String> different = new HashSet<>();
        return each(TableDiffProtocol.ranges(invitation, name, rows), (request, missing) -> different.addAll(missing))
                .thenCompose(known -> rowByRow(name, inside(different, rows)));
    }

    private CompletionStage<Void> rowByRow(String name, List<Row> rows) {
        return each(
                TableDiffProtocol.requests(invitation, name, rows), (request, missing) -> losses.add(name, missing));
    }

    /**
     * Returns the rows that lie in the selected ranges. {@code rows} is divided into ranges of
     * {@link TableDiffProtocol#ROWS_PER_RANGE} rows, and a range is selected if its last key is in {@code ends}.
     */
    private static List<Row> inside(Set<String> ends, List<Row> rows) {
        List<Row> inside = new ArrayList<>();
        for (List<Row> range : Lists.partition(rows, TableDiffProtocol.ROWS_PER_RANGE)) {
            if (ends.contains(range.getLast().key())) {
                inside.addAll(range);
            }
        }
        return inside;
    }

    /** Processes a member's response to one comparison request. */
    private interface ResponseHandler {
        void read(TableDiffProtocol.DiffRequest request, List<String> missing);
    }

    private CompletionStage<Void> each(List<TableDiffProtocol.DiffRequest> requests, ResponseHandler reader) {
        CompletionStage<Void> done = CompletableFuture.completedFuture(null);
        for (TableDiffProtocol.DiffRequest request : requests) {
            done = done.thenCompose(before -> member.apply(request.encode()))
                    .thenAccept(answer -> reader.read(request, TableDiffProtocol.decode(answer)));
        }
        return done;
    }
}
