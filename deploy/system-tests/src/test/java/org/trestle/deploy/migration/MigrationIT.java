package org.trestle.deploy.migration;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;

/** Imports what Debian's Prosody and ejabberd really produce, in each format that the migration guides describe. */
@Timeout(600)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("system")
final class MigrationIT {
    private static final List<String> SQL_TABLES = List.of(
            "users",
            "rosterusers",
            "rostergroups",
            "vcard",
            "private_storage",
            "privacy_default_list",
            "privacy_list",
            "privacy_list_data",
            "spool",
            "archive",
            "archive_prefs",
            "muc_room",
            "pubsub_node",
            "pubsub_node_option",
            "pubsub_state",
            "pubsub_item",
            "sr_group",
            "sr_user");

    private static ProcessCluster cluster;
    private static NodeProcess node;

    private final MigratedUsers users = new MigratedUsers();

    @TempDir
    Path directory;

    @BeforeAll
    static void start() throws IOException {
        cluster = ProcessCluster.onLoopback().withCheapJava();
        node = cluster.node(1);
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", ProcessCluster.DOMAIN);
        node.command("xmpp", "cluster", "initialize");
        Await.untilTrue(
                Await.TIMEOUT,
                node::tail,
                () -> node.command("xmpp", "store", "status", "--json").contains("\"acceptsData\":true")
                        && node.listens());
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    @AfterEach
    void deleteEverything() {
        node.tryCommand("xmpp", "room", "destroy", MigratedUsers.ROOM, "--force");
        node.tryCommand("xmpp", "group", "del", "Team");
        // A deletion is refused if it coincides with the keys that a PLAIN login adds in the background.
        for (String user : FormerServer.USERS) {
            String jid = user + "@" + ProcessCluster.DOMAIN;
            Await.untilTrue(Await.TIMEOUT, node::tail, () -> {
                node.tryCommand("xmpp", "user", "del", jid);
                return !node.command("xmpp", "user", "list").contains(jid);
            });
        }
    }

    private static String xmpp(Object... words) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(List.of(
                NodeProcess.DISTRIBUTION.resolve("bin/xmpp").toString(),
                "--node",
                node.directory().toString()));
        Stream.of(words).forEach(word -> line.add(word.toString()));
        return Shell.run(line.toArray(String[]::new));
    }

    private static void assertCounts(String json, String... counts) {
        for (String count : counts) {
            assertTrue(json.contains("\"" + count.replace("=", "\":") + ","), () -> count + " is missing from " + json);
        }
    }

    /** A dry run changes nothing, and a second import adds nothing. */
    private void importCompletely(Path input) throws Exception {
        assertCounts(xmpp("import", input, "--dry-run", "--json"), "accounts=3", "rooms=1", "skipped=0");
        assertCounts(xmpp("import", input, "--json"), "accounts=3", "rooms=1", "offline_messages=1", "skipped=0");
        assertCounts(
                xmpp("import", input, "--json"),
                "accounts=0",
                "rooms=0",
                "contacts=0",
                "pep_items=0",
                "offline_messages=0",
                "skipped=0");
        users.verifyAccounts(node);
        users.verifyPepAndArchive(node);
        users.verifyRoomAndPreferences(node);
    }

    private static void verifyGroup() throws IOException, InterruptedException {
        String group = xmpp("group", "show", "Team");
        assertTrue(group.contains("alice@" + ProcessCluster.DOMAIN), group);
    }

    @Test
    void prosodyAndThenAnExportOfTrestle() throws Exception {
        try (FormerServer prosody = FormerServer.prosody(directory)) {
            users.create(prosody);
        }
        importCompletely(directory.resolve("data"));
        Path export = directory.resolve("trestle.xml");
        assertCounts(xmpp("export", export, "--json"), "accounts=3", "offline_messages=1", "skipped=0");
        users.verifyBlockListAndOfflineMessage(node);

        deleteEverything();
        assertCounts(xmpp("import", export, "--json"), "accounts=3", "rooms=1", "skipped=0");
        users.verifyAccounts(node);
        users.verifyPepAndArchive(node);
        users.verifyRoomAndPreferences(node);
        users.verifyBlockListAndOfflineMessage(node);

        deleteEverything();
        Path portable = Files.createDirectory(directory.resolve("xep0227"));
        Path config = Files.writeString(
                directory.resolve("migrator.cfg.lua"), """
                input { type = "internal"; path = "%s/data";
                  hosts = { ["%s"] = { "accounts", "roster", "private", "archive-archive", "pep-pubsub" } } }
                output { type = "xep0227"; path = "%s" }
                """.formatted(directory, ProcessCluster.DOMAIN, portable));
        // The migrator writes this format to the data directory that is named in its script.
        String script =
                Files.readString(Path.of("/usr/bin/prosody-migrator")).replace("/var/lib/prosody", portable.toString());
        Path migrator = Files.writeString(directory.resolve("migrator"), script);
        Shell.run("chmod", "+x", migrator.toString());
        Shell.run("chmod", "-R", "a+rwX", directory.toString()); // The migrator switches from root to the user prosody.
        Shell.run(migrator.toString(), "--config=" + config, "input", "output");
        assertCounts(xmpp("import", portable, "--json"), "accounts=3", "skipped=0");
        users.verifyAccounts(node);
        users.verifyPepAndArchive(node);
    }

    @Test
    void ejabberdWithMnesia() throws Exception {
        Path portable = Files.createDirectory(directory.resolve("xep0227"));
        Path dump = directory.resolve("dump.txt");
        try (FormerServer ejabberd = FormerServer.ejabberd(directory, false)) {
            users.create(ejabberd);
            ejabberd.command("export_piefxis", "{\"dir\":\"" + portable + "\"}");
            ejabberd.command("dump", "{\"file\":\"" + dump + "\"}");
        }
        importCompletely(dump);
        verifyGroup();
        users.verifyBlockListAndOfflineMessage(node);

        deleteEverything();
        assertCounts(xmpp("import", portable, "--json"), "accounts=3", "skipped=0");
        users.verifyAccounts(node);
        users.verifyBlockListAndOfflineMessage(node);
    }

    @Test
    void ejabberdWithSql() throws Exception {
        try (FormerServer ejabberd = FormerServer.ejabberd(directory, true)) {
            users.create(ejabberd);
        }
        Path tables = Files.createDirectory(directory.resolve("tables"));
        for (String table : SQL_TABLES) {
            Files.writeString(
                    tables.resolve(table + ".json"),
                    Shell.run("sqlite3", "-json", directory + "/ejabberd.db", "select * from " + table));
        }
        importCompletely(tables);
        verifyGroup();
        users.verifyBlockListAndOfflineMessage(node);
    }

    /** The node's heap is a fraction of the larger file's size. */
    @Test
    @Tag("extended")
    @Order(Order.DEFAULT + 1) // It runs last, because the other tests would count the accounts that it leaves.
    void tenThousandAccountsWithAMillionMessages() throws Exception {
        for (int accounts : new int[] {1_000, 10_000}) {
            Path file = generate(accounts);
            long start = System.nanoTime();
            String report = xmpp("import", file, "--json");
            System.out.printf(
                    "measured: %d accounts, %d MB: %.1f s%n",
                    accounts, Files.size(file) / 1_000_000, (System.nanoTime() - start) / 1e9);
            assertCounts(
                    report,
                    "accounts=" + accounts,
                    "contacts=" + accounts * 10,
                    "pep_items=" + accounts,
                    "archived_messages=" + accounts * 100,
                    "skipped=0");
        }
    }

    private Path generate(int accounts) throws IOException {
        Path file = directory.resolve(accounts + ".xml");
        String key = Base64.getEncoder().encodeToString(new byte[20]);
        try (BufferedWriter out = Files.newBufferedWriter(file)) {
            out.write("<server-data xmlns='urn:xmpp:pie:0'><host jid='" + ProcessCluster.DOMAIN + "'>");
            for (int user = accounts; user < 2 * accounts; user++) {
                out.write("<user name='u" + user
                        + "'><scram-credentials xmlns='urn:xmpp:pie:0#scram' mechanism='SCRAM-SHA-1'><iter-count>4096</iter-count><salt>"
                        + key + "</salt><server-key>" + key + "</server-key><stored-key>" + key
                        + "</stored-key></scram-credentials><query xmlns='jabber:iq:roster'>");
                for (int contact = 0; contact < 10; contact++) {
                    out.write("<item jid='contact" + contact + "@example.net' subscription='both'/>");
                }
                out.write(
                        "</query><pubsub xmlns='http://jabber.org/protocol/pubsub'><items node='urn:xmpp:omemo:2:devices'><item id='current'><devices xmlns='urn:xmpp:omemo:2'/></item></items></pubsub><archive xmlns='urn:xmpp:pie:0#mam'>");
                for (int message = 0; message < 100; message++) {
                    out.write("<result xmlns='urn:xmpp:mam:2' id='" + UUID.randomUUID()
                            + "'><forwarded xmlns='urn:xmpp:forward:0'><delay xmlns='urn:xmpp:delay' stamp='"
                            + Instant.ofEpochSecond(1_700_000_000L + message * 86_400L + user)
                            + "'/><message xmlns='jabber:client' from='contact1@example.net/phone' type='chat'><body>"
                            + "Some text &amp; more. ".repeat(5) + "</body></message></forwarded></result>\n");
                }
                out.write("</archive></user>");
            }
            out.write("</host></server-data>");
        }
        return file;
    }
}
