package org.trestle.node.backup;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.node.console.Await;
import org.trestle.node.console.DurationText;
import org.trestle.node.pki.PkiException;
import org.trestle.node.sessions.ClusterQuery;
import org.trestle.node.settings.LocalNodeSettings;
import org.trestle.node.shell.ConsoleException;

/**
 * Creates backups. A backup contains this node's replicated tables as of one log index, and the local files of every
 * node that responds.
 */
public final class BackupCreator {
    /**
     * The name of the RPC that fetches a node's local files for a backup. It also serves as a version check: a node
     * that answers this RPC supports rollbacks.
     */
    private static final String FILES = "backup-files";

    private static final String NO_FILES = "";

    private final Cluster cluster;
    private final ClusterQuery query;
    private final InstantSource clock;
    private final SecureRandom random = new SecureRandom();
    private final BackupSections sections = new BackupSections();

    /**
     * Creates the instance, and registers the RPC handler through which other nodes fetch this node's files.
     *
     * @param state supplies this node's settings
     * @param executor reads this node's files
     */
    public BackupCreator(
            Cluster cluster,
            ClusterQuery query,
            NodeSettingsAndKeyFiles files,
            Supplier<LocalNodeSettings> state,
            Executor executor,
            InstantSource clock) {
        this.cluster = cluster;
        this.query = query;
        this.clock = clock;
        query.register(
                FILES,
                request -> request.equals(NO_FILES)
                        ? CompletableFuture.completedFuture(List.of())
                        : CompletableFuture.supplyAsync(() -> rows(files, state.get()), executor));
    }

    private static List<List<String>> rows(NodeSettingsAndKeyFiles files, LocalNodeSettings state) {
        try {
            List<List<String>> rows = new ArrayList<>();
            files.readAll(state)
                    .forEach((name, content) ->
                            rows.add(List.of(name, Base64.getEncoder().encodeToString(content))));
            return rows;
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        } catch (PkiException unreadable) {
            throw new IllegalStateException(unreadable);
        }
    }

    /**
     * Registers a section, which is bulk data outside the replicated tables, such as archives. The section is then
     * saved in new backups, and restored from backups that contain it.
     */
    public void add(BackupSection section) {
        sections.add(section);
    }

    BackupSections sections() {
        return sections;
    }

    SecureRandom random() {
        return random;
    }

    Instant now() {
        return clock.instant();
    }

    /** Returns the nodes that do not respond or that run a version without backup support. */
    List<String> unavailableNodes() throws ConsoleException {
        return Await.done(query.query(FILES, NO_FILES), Await.CHANGE_TIMEOUT).unresponsive();
    }

    /** Writes a complete backup and returns its summary. */
    BackupSummary write(OutputStream to, BackupCipher cipher) throws ConsoleException, IOException {
        TablesSnapshot tables = cluster.tables().image();
        BackupManifest contents = new BackupManifest(
                clock.instant(),
                BackupVersionCheck.CURRENT,
                tables.index(),
                caution(),
                cluster.status().clustered(),
                members());
        Map<String, Long> items = BackupWriter.write(
                to,
                cipher,
                contents,
                tables,
                sections.withData(),
                BackupSections.savedOwners(tables, cluster.tables()));
        return BackupSummary.of(contents, tables, items);
    }

    private List<BackupManifest.Member> members() throws ConsoleException {
        Map<String, List<List<String>>> answers =
                Await.done(query.query(FILES, "all"), Await.CHANGE_TIMEOUT).rows();
        List<BackupManifest.Member> members = new ArrayList<>();
        List<Peer> peers = cluster.status().peers();
        for (Peer peer : peers) {
            String node = ClusterQuery.name(peer, peers);
            List<List<String>> rows = answers.get(node);
            Map<String, byte[]> files = new LinkedHashMap<>();
            if (rows != null) {
                rows.forEach(row -> files.put(row.get(0), Base64.getDecoder().decode(row.get(1))));
            }
            members.add(new BackupManifest.Member(
                    node, peer.cluster().toString(), peer.client().toString(), rows == null ? null : files));
        }
        return members;
    }

    /** Returns the warning for a backup that is made without a quorum, or the empty string if there is a quorum. */
    private String caution() {
        if (cluster.serving()) {
            return "";
        }
        Duration silent = cluster.status().peers().stream()
                .filter(peer -> !peer.id().equals(cluster.self()) && peer.lastHeard() != null)
                .map(Peer::lastHeard)
                .min(Duration::compareTo)
                .orElse(null);
        return "made on a node without a quorum, whose last contact with another node was "
                + (silent == null ? "before it started" : DurationText.format(silent) + " earlier")
                + "; later changes are not included";
    }
}
