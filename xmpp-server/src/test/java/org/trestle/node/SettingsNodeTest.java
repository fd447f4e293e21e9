package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.operations.backup.BackupTerminal.assertContains;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.callbridge.Secret;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.runtime.console.ApiCommandCall;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.shell.ConsoleException;

/** The parts of the settings file's protection that need the doctor, the HTTP API, rooms or the cluster's CA. */
@Tag("slow")
final class SettingsNodeTest extends RunningNodeFixture {
    private final SettingsOperator operator = new SettingsOperator();

    @BeforeEach
    void start(@TempDir Path place) throws Exception {
        node = startNode(place);
        run("domain example.com");
        run("enable");
        run("trestle user add root admin");
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private boolean apply(String text, String options) throws IOException {
        return operator.apply(node.commands(), text, options);
    }

    private void post(String path, String form) throws Exception {
        assertEquals(
                200, send("POST", path, form, withForm(basic("root"))).status().code());
    }

    /** Stores an administrating operator as an earlier release did, with any password. */
    private void storeOperator(String name, String password) throws Exception {
        try (KeyDerivation derivation = new KeyDerivation(new SecureRandom(), 1, 1)) {
            byte[] row = new VersionedEncoding(1).write(out -> {
                out.writeByte(0);
                derivation.derive(password).encode(out);
            });
            node.cluster()
                    .tables()
                    .commit(Change.of().put("operators", name, row).build())
                    .toCompletableFuture()
                    .get(60, TimeUnit.SECONDS);
        }
    }

    @Test
    void aFileMayKeepAWeakPasswordButNotGiveOne() throws Exception {
        storeOperator("lazy", "x");
        operator.save("weak", "x\n");
        operator.save("weak.conf", "operators.lazy { role = admin, password.file = weak }");
        assertEquals(
                0, operator.attempt(node.commands(), "settings apply weak.conf").exit());

        for (String entry : List.of(
                "operators.root { role = admin, password.file = weak }",
                "accounts.\"eve@example.com\" { admin = true, password.file = weak }")) {
            operator.save("weak.conf", entry);
            assertContains(
                    "would open the administration",
                    operator.attempt(node.commands(), "settings apply weak.conf")
                            .text());
        }
        assertFalse(node.accounts().exists("eve@example.com"));
    }

    @Test
    void aNewSpaceGetsAPasscodeUnlessTheFileDeclinesIt() throws Exception {
        apply("spaces { plain {}, open.passcode = null, chosen.call-id = 2000 }", "");
        assertContains("\"hasPasscode\":true", run("trestle space show plain --json"));
        assertContains("\"hasPasscode\":false", run("trestle space show open --json"));
        String chosen = run("trestle space show chosen --json");
        assertContains("\"hasPasscode\":true", chosen);

        // Applying the file again keeps that passcode, and gives none to an existing space.
        run("trestle space add older --call-id 2001 --passcode none");
        apply("spaces { plain {}, open.passcode = null, chosen.call-id = 2000, older.call-id = 2001 }", " --prune");
        assertEquals(chosen, run("trestle space show chosen --json"));
        assertContains("\"hasPasscode\":false", run("trestle space show older --json"));

        apply("spaces.plain.passcode.file = secret", "");
        assertContains(SettingsOperator.SECRET, run("trestle space show plain"));
    }

    private String doctor() throws IOException {
        String report;
        do {
            report = operator.attempt(node.commands(), "xmpp doctor").text();
        } while (report.contains("no time to test"));
        return report;
    }

    /** Stores a call bridge as an earlier release did, with any secret. */
    private void storeBridge(String name, String secret) throws Exception {
        new ReplicatedCallBridgeStore(node.cluster().tables(), new SecureRandom())
                .addSecret(name, Secret.of(secret))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
    }

    @Test
    void aComponentKeepsAWeakSecretButGetsNoNewOne() throws Exception {
        storeBridge("cb1", "x");
        run("component add irc");
        operator.save("old", "x");
        operator.save("weak", "password");
        operator.run(node.commands(), "xmpp callbridge set-secret cb1 --secret-file old");
        apply("call-bridges.cb1 { secret.file = old, handover = true }", "");

        operator.save("bridge.conf", "call-bridges.cb1.secret.file = weak");
        operator.save("gateway.conf", "components.sms.secret.file = weak");
        for (String command : List.of(
                "xmpp callbridge add-secret cb2 --secret-file old",
                "xmpp callbridge set-secret cb1 --secret-file weak",
                "xmpp callbridge rotate-secret cb1 --secret-file weak",
                "xmpp component add sms --secret-file weak",
                "xmpp component set-secret irc --secret-file old",
                "xmpp component rotate-secret irc --secret-file weak",
                "settings diff bridge.conf",
                "settings apply gateway.conf")) {
            assertContains(
                    "is easy to guess",
                    operator.attempt(node.commands(), command).text());
        }
    }

    @Test
    void aForgottenRotationIsShownAndPruned() throws Exception {
        operator.save("second", "the second secret");
        operator.save("third", "the third secret");
        String first = "call-bridges.cb1.secret.file = secret";
        String second = "call-bridges.cb1.secret.file = second";
        apply(first, "");
        operator.run(node.commands(), "xmpp callbridge rotate-secret cb1 --secret-file second");
        assertContains("the old secret of cb1 is still valid", doctor());
        assertContains("keep-old-secret = true", run("trestle settings export"));

        // Neither an outdated file nor a run without --prune ends the rotation.
        for (Map.Entry<String, String> kept : List.of(Map.entry(first, " --prune"), Map.entry(second, ""))) {
            operator.save("kept.conf", kept.getKey());
            assertContains(
                    "keep-old-secret",
                    operator.attempt(node.commands(), "settings apply kept.conf" + kept.getValue())
                            .text());
            assertContains("Old fingerprint", run("callbridge list"));
        }
        apply(second, " --prune");
        assertFalse(doctor().contains("old secret"));

        // Without the flag, another secret in the file still replaces both at once.
        run("callbridge rotate-secret cb1");
        apply("call-bridges.cb1.secret.file = third", "");
        assertFalse(run("callbridge list").contains("Old fingerprint"));
    }

    @Test
    void anAuditorSeesNoCallIdThatAdmitsByItself() throws Exception {
        run("trestle user add watcher audit");
        run("user add sam");
        run("trestle space add Guarded --call-id 730000001");
        apply(
                "spaces { \"call-id:739999991\" { passcode = null, owner = \"sam@example.com\" }, a739999992 { call-id = 739999992, passcode = null } }",
                "");
        post("/api/v1/coSpaces", "callId=739999993&secondaryUri=739999993");
        String space = "/api/v1/coSpaces/" + spaceId("730000001");
        post(space + "/accessMethods", "callId=739999994");

        for (String path : List.of(
                "/api/v2/space/list",
                "/api/v2/settings/export",
                "/api/v1/coSpaces",
                "/api/v1/coSpaces/" + spaceId("739999993"),
                space + "/accessMethods")) {
            assertContains("73999999", get(path, "root"));
            assertFalse(get(path, "watcher").contains("73999999"), path);
        }
        assertContains("730000001", get("/api/v2/space/list", "watcher"));
        assertFalse(run("user access sam").contains("73999999"));

        // Neither a search nor an argument confirms a guess.
        assertContains("\"total\":0", asAuditor("space list", "search", "7399"));
        assertContains("no space has", asAuditor("call show", "space", "739999993"));
        assertContains("there is no call", asAuditor("call show", "space", "730000001"));
    }

    private String spaceId(String callId) throws IOException {
        return run("trestle space show " + callId + " --json").replaceFirst("(?s).*?\"id\":\"([^\"]+).*", "$1");
    }

    private String get(String path, String caller) throws Exception {
        HttpRouteResponse response = send("GET", path, basic(caller));
        assertEquals(200, response.status().code(), path);
        return new String(response.content(), StandardCharsets.UTF_8);
    }

    private String asAuditor(String words, String field, String value) throws IOException {
        ConsoleCommand<?> command = node.commands().find(List.of(words.split(" ")));
        try {
            return ApiCommandCall.run(command, Map.of(field, List.of(value)), "watcher", ConsoleCommand.Permission.LOOK)
                    .json();
        } catch (ConsoleException refused) {
            return refused.getMessage();
        }
    }

    @Test
    void theDoctorNamesGuessableSecretsUntilTheFileHasReplacedThem() throws Exception {
        storeOperator("ops", "# Ansible managed");
        storeOperator("lazy", "secret");
        storeBridge("cb1", "{{ bridge }}");
        run("trestle space add pin --passcode 4711");
        run("trestle call webhook set https://localhost/conference/events --new-secret");
        String report = doctor();
        assertContains("anybody can guess them: call-bridges.cb1.secret, operators.ops.password\n", report);
        assertContains("weak: operators.lazy.password\n", report);
        assertFalse(report.contains("Ansible"), report);
        assertTimeoutPreemptively(Duration.ofMinutes(1), () -> {
            String alarms;
            do {
                alarms = operator.run(node.commands(), "xmpp alarms --json");
            } while (!alarms.matches("(?s).*secretGuessable.*cb1.secret, operators.ops.password.*"));
        });
        apply(
                "call-bridges.cb1.secret.file = secret, operators { ops.password.file = secret, lazy.password.file = secret }",
                "");
        assertFalse(doctor().contains("these secrets"));
    }

    @Test
    void bookedSpacesAndReplacedPasscodesSurvive() throws Exception {
        String file = "spaces { a.passcode.file = secret, b.passcode = null }";
        apply(file, "");
        post("/api/v1/coSpaces", "name=Booked&uri=booked&callId=7");
        String export = run("trestle settings export");
        run("cluster secrets replace --force");
        assertFalse(apply(file, " --prune --prune-managed"));
        assertFalse(apply(export, " --name export.conf"));
    }

    @Test
    void aBanLastsAndOnlyTheFilesAffiliationsEnd() throws Exception {
        String room = "a@conference.example.com";
        String file = "rooms.\"" + room + "\".members = [\"banned@b.example\", \"promoted@b.example\"]";
        apply(file, "");
        run("room affiliate " + room + " banned@b.example outcast");
        run("room affiliate " + room + " promoted@b.example admin");
        run("room affiliate " + room + " invited@b.example member");
        assertTrue(apply(file, ""));
        assertFalse(apply("rooms.\"" + room + "\".members = []", " --prune"));
        assertTrue(apply("rooms {}", " --prune-managed"));
        assertContains(
                "admins = []\n    members = [\"invited@b.example\"]\n    outcasts = [\"banned@b.example\"]",
                run("trestle settings export"));
    }
}
