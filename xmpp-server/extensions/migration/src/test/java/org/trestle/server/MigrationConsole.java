package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.feature.groups.DirectoryGroups;
import org.trestle.feature.groups.SharedRosterSync;
import org.trestle.feature.imports.MigrationDependencies;
import org.trestle.migration.MigrationCommands;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.Terminal;

/** A cluster of one node with the commands {@code xmpp import} and {@code xmpp export}, whose files are in memory. */
final class MigrationConsole implements AutoCloseable {
    final TestCluster cluster = new TestCluster(1).withReplication();
    final TestCluster.Node node = cluster.node(0);
    final Map<String, byte[]> files = new TreeMap<>();

    private final CommandDispatcher commands;

    MigrationConsole() throws Exception {
        this(64 << 20);
    }

    MigrationConsole(long importMemoryBytes) throws Exception {
        ClusterWideSettingsStore settings = new ClusterWideSettingsStore(node.tables);
        await(settings.domain(TestCluster.DOMAIN));
        commands = new CommandDispatcher(CommandDefinition.bind(
                MigrationCommands.definitions(),
                new MigrationCommands(
                        new MigrationDependencies(
                                node, node.accounts, settings, node.store, cluster.timers, new SecureRandom()),
                        importMemoryBytes)));
    }

    static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    void put(String name, String text) {
        files.put(name, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Runs a command, which must succeed, and returns its output. */
    String run(String line) throws IOException {
        return run(line, true);
    }

    /** Runs a command, which must fail, and returns its output. */
    String refused(String line) throws IOException {
        return run(line, false);
    }

    private String run(String line, boolean succeeds) throws IOException {
        StringBuilder output = new StringBuilder();
        int exit = commands.run(new CommandLineInvocation("xmpp", List.of(line.split(" "))), new Terminal() {
            @Override
            public void out(String text) {
                output.append(text);
            }

            @Override
            public void err(String text) {
                output.append(text);
            }

            @Override
            public byte[] file(String name) {
                return Objects.requireNonNull(files.get(name), name);
            }

            @Override
            public @Nullable List<String> list(String name) {
                List<String> entries = files.keySet().stream()
                        .filter(each -> each.startsWith(name + "/"))
                        .map(each -> each.substring(name.length() + 1).replaceFirst("/.*", "/"))
                        .distinct()
                        .toList();
                return entries.isEmpty() ? null : entries;
            }

            @Override
            public AtomicFileOutputStream create(String name, boolean replace) {
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                return new AtomicFileOutputStream() {
                    @Override
                    public void write(byte[] data, int offset, int length) {
                        bytes.write(data, offset, length);
                    }

                    @Override
                    public String finish() {
                        files.put(name, bytes.toByteArray());
                        return name;
                    }
                };
            }

            @Override
            public String secret(String prompt) {
                throw new UnsupportedOperationException();
            }
        });
        assertEquals(succeeds, exit == 0, output::toString);
        return output.toString();
    }

    /** Brings the rosters in line with the groups, as the node does in the background. */
    void synchronizeGroups() throws Exception {
        assertEquals(
                0,
                new SharedRosterSync(node)
                        .run(
                                new DirectoryGroups("other.test", Set.of(), Map.of(), Map.of()),
                                () -> false,
                                new ArrayList<>()));
    }

    @Override
    public void close() throws Exception {
        cluster.close();
    }
}
