package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeParts;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TableKind;
import org.trestle.cluster.sim.TestTables;
import org.trestle.feature.push.PushCapability;
import org.trestle.operations.users.AccountsCapability;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.testing.Repository;

@Tag("slow")
@Tag("selection")
final class CapabilitiesTest {
    /**
     * Push notifications are the smallest XEP with a command, a setting and stored data. Each of these texts identifies a
     * part of it: its package, protocol, commands, setting, table and metric.
     */
    @Test
    void onlyItsPackageAndTheListNameTheWorkedExample() throws IOException {
        String home = PushCapability.class.getPackageName();
        List<String> parts =
                List.of(home, "urn:xmpp:push", "\"xmpp push", "\"push.content\"", "PREFIX + \"push\"", "xmpp.push.");
        Set<String> foundAtHome = new HashSet<>();
        List<String> elsewhere = new ArrayList<>();
        for (Path file : Repository.javaFiles("src/main")) {
            String source = Files.readString(file);
            List<String> named = parts.stream().filter(source::contains).toList();
            if (source.contains("package " + home + ";")) {
                foundAtHome.addAll(named);
            } else if (!named.isEmpty()) {
                elsewhere.add(file.getFileName() + " " + named);
            }
        }

        assertEquals(Set.copyOf(parts), foundAtHome);
        assertEquals(List.of("Capabilities.java [" + home + "]"), elsewhere);
        assertEquals(null, TableCatalog.CORE.kindOf("of-account.push"));
        assertEquals(
                TableKind.DURABLE_STATE,
                Capability.catalogOf(Capabilities.declarations()).kindOf("of-account.push"));
    }

    @Test
    void helpWithoutANodeMatchesTheInstalledCommands(@TempDir Path data) throws IOException {
        assertEquals(
                Capabilities.commands().helpJson(),
                new FakeNode(data).commands().helpJson());
    }

    @Test
    void helpMovesTheCommandsOfACapabilityBehindTheWordsThatItNames() {
        assertEquals(
                List.of("a one", "a two", "b one", "b two", "c", "ab", "d"),
                Capability.commandsOf(List.of(
                                withCommands("d").helpAfter("removed").build(),
                                withCommands("b one", "b two").helpAfter("a").build(),
                                withCommands("a one", "a two", "c", "ab").build()))
                        .stream()
                        .map(ConsoleCommand::words)
                        .toList());
    }

    private static Capability.Builder<NodeContext> withCommands(String... commands) {
        Capability.Builder<NodeContext> builder = Capability.builder();
        for (String words : commands) {
            CommandDefinition<NodeContext, ?> command =
                    CommandDefinition.change(words, "", "", (node, request) -> Confirmation.of(words));
            builder.commands(words, () -> List.<CommandDefinition<NodeContext, ?>>of(command), node -> node);
        }
        return builder;
    }

    /** The hooks of the features run in this order, although rosters, archives and publish-subscribe are declared later. */
    @Test
    void theStandardFeaturesKeepTheirOrder() {
        assertEquals(
                "Ping Roster Carbons Blocking StanzaId Offline AccountArchive Csi Bind2 Disco PubSub ExtDisco Version Caps Time "
                        + "LastActivity AdHoc Admin HostMeta Muc",
                Capability.featuresOf(Capabilities.declarations(), new NodeParts()).stream()
                        .limit(20)
                        .map(feature -> feature.getClass().getSimpleName().replace("Feature", ""))
                        .collect(Collectors.joining(" ")));
    }

    @Test
    void theTestsOfLowerModulesUseTablesAsTheyAreDeclared() {
        TableCatalog declared = Capabilities.catalog();
        for (String table : TestTables.CATALOG.names()) {
            assertEquals(declared.kindOf(table), TestTables.CATALOG.kindOf(table), table);
        }
    }

    @Test
    void aTableHasOneOwner() {
        Capability<?> second =
                Capability.builder().table("users", TableKind.LIVE_STATE).build();

        IllegalArgumentException refused = assertThrows(
                IllegalArgumentException.class,
                () -> Capability.catalogOf(List.of(AccountsCapability.DECLARATION, second)));
        assertEquals("the replicated table \"users\" is declared twice", refused.getMessage());
    }
}
