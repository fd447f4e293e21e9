package org.trestle.operations.backup;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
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
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.trestle.admin.capability.BackupSection;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandFileResult;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Creates backups. A backup contains this node's replicated tables as of one log index, and the local files of every
 * node that responds.
 */
public final class BackupCreator {
    /**
     * The name of the RPC that fetches a node's local files for a backup. It also serves as a version check: a node
     * that answers this RPC supports rollbacks.
     */
    private static final RpcMethod<String, List<List<String>>> FILES =
            new RpcMethod<>("backup-files", RpcCodec.TEXT, StringRowJsonCodec.ROWS);

    private static final String NO_FILES = "";

    /** The minimum passphrase length. An attacker who obtains the file can guess without a rate limit. */
    private static final int MIN_PASSPHRASE_CHARS = 8;

    private static final Duration READ_TIMEOUT = Duration.ofMinutes(5);

    private final Cluster cluster;
    private final RpcEndpoint<String, List<List<String>>> query;
    private final InstantSource clock;
    private final SecureRandom random = new SecureRandom();
    private final BackupRules rules;
    private final BackupSections sections = new BackupSections();

    /**
     * Creates the instance, and registers the RPC handler through which other nodes fetch this node's files.
     *
     * @param state supplies this node's settings
     * @param executor reads this node's files
     */
    public BackupCreator(
            Cluster cluster,
            BackupRules rules,
            NodeSettingsAndKeyFiles files,
            Supplier<LocalNodeSettings> state,
            Executor executor,
            InstantSource clock) {
        this.cluster = cluster;
        this.query = new RpcEndpoint<>(cluster, FILES);
        this.rules = rules;
        this.clock = clock;
        query.serve(request -> request.equals(NO_FILES)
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

    BackupRules rules() {
        return rules;
    }

    SecureRandom random() {
        return random;
    }

    Instant now() {
        return clock.instant();
    }

    /** Returns whether a restore or a rollback is running or was interrupted. */
    public boolean isRestoring() {
        return !new UnfinishedRestoreAlarms(cluster).missingItems().isEmpty();
    }

    /** Returns the nodes that do not respond or that run a version without backup support. */
    List<String> unavailableNodes() throws ConsoleException {
        List<String> silent = new ArrayList<>();
        Await.done(query.askServers(NO_FILES), Await.CHANGE_TIMEOUT).byName(silent::add);
        return silent;
    }

    /**
     * What a new backup contains.
     *
     * @param lines the messages for the operator. The first one continues a sentence that begins with the file's name
     * @param missing a description of each item that could not be read
     */
    public record Written(List<String> lines, List<String> missing) {
        /** Returns the result of a command that has written this backup to {@code place}. */
        public BackupCommandResult result(String place, String lastLine) {
            List<String> all = new ArrayList<>(lines);
            all.set(0, CommandFileResult.name(place) + " " + lines.get(0));
            all.add(lastLine);
            return new BackupCommandResult(all, place, missing);
        }
    }

    /** Refuses a passphrase that is too short for a new backup. */
    public static String checkPassphrase(String passphrase) throws ConsoleException {
        if (passphrase.codePointCount(0, passphrase.length()) < MIN_PASSPHRASE_CHARS) {
            throw new ConsoleException("the passphrase must have at least " + MIN_PASSPHRASE_CHARS
                    + " characters, because anyone who obtains the file can try unlimited guesses");
        }
        return passphrase;
    }

    /** Reads a backup to its end, and throws an {@link IOException} unless every block is intact. */
    public static void verify(InputStream backup, String passphrase) throws IOException {
        BackupReader reader = new BackupReader(backup, BackupCipher.read(new DataInputStream(backup), passphrase));
        String section;
        do {
            section = reader.nextSection();
        } while (!section.isEmpty());
    }

    /** Writes a backup, and flushes the stream. {@code includesS3} adds the content of the files in an S3 bucket. */
    public Written write(OutputStream to, String passphrase, boolean includesS3) throws ConsoleException, IOException {
        BackupSummary summary = write(to, BackupCipher.of(passphrase, random), owner -> includesS3);
        BackupManifest contents = summary.contents();
        int nodes = contents.members().size();
        List<String> lines = new ArrayList<>();
        lines.add("contains the "
                + (summary.missing().isEmpty() ? "whole cluster: " : "cluster without the missing items: ")
                + (nodes == 1 ? "one node" : nodes + " nodes") + ", " + summary.describe());
        contents.members().stream()
                .filter(member -> member.files() == null)
                .forEach(member -> lines.add(
                        "it lacks the certificate and the settings of " + member.name() + ", which did not respond"));
        if (!contents.caution().isEmpty()) {
            lines.add("it was " + contents.caution());
        }
        return new Written(lines, summary.missing());
    }

    /** Writes a backup, flushes the stream, and returns the backup's summary. */
    BackupSummary write(OutputStream to, BackupCipher cipher, Predicate<String> includesS3)
            throws ConsoleException, IOException {
        // The quorum may return at any moment, so the warning is chosen first.
        String caution = caution();
        StateOnDisk state = Await.done(cluster.stateOnDisk(), READ_TIMEOUT);
        TablesSnapshot tables = state.tables();
        List<String> absent = new UnfinishedRestoreAlarms(cluster).missingItems();
        BackupManifest contents = new BackupManifest(
                clock.instant(),
                BackupVersionCheck.CURRENT,
                tables.index(),
                caution,
                cluster.status().clustered(),
                members());
        OutputStream out = new BufferedOutputStream(to, BackupCipher.BLOCK_BYTES);
        BackupSummary summary = BackupWriter.write(
                out,
                cipher,
                contents,
                rules,
                sections.withData(state),
                new BackupSection.Selection(
                        state, BackupSections.savedOwners(rules, tables, cluster.tables()), includesS3),
                absent);
        out.flush();
        return summary;
    }

    private List<BackupManifest.Member> members() throws ConsoleException {
        Map<String, List<List<String>>> answers =
                Await.done(query.askServers("all"), Await.CHANGE_TIMEOUT).byName(listedWithoutFiles -> {});
        List<BackupManifest.Member> members = new ArrayList<>();
        List<Peer> peers = cluster.status().servers();
        for (Peer peer : peers) {
            String node = peer.uniqueName(peers);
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
