package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.node.BackupTerminal.assertContains;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;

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
    void onlyACallIdThatSomebodyHasChosenAdmitsWithoutAPasscode() throws Exception {
        apply("spaces { plain {}, open.passcode = null, chosen.call-id = 2000 }", "");
        assertContains("\"hasPasscode\":true", run("trestle space show plain --json"));
        assertContains("\"hasPasscode\":false", run("trestle space show open --json"));
        assertContains("\"hasPasscode\":false", run("trestle space show chosen --json"));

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

    @Test
    void theDoctorNamesGuessableSecretsUntilTheFileHasReplacedThem() throws Exception {
        storeOperator("ops", "# Ansible managed");
        storeOperator("lazy", "secret");
        post("/api/v2/xmpp/callbridge/add-secret", "name=cb1&secret=%7B%7B+bridge+%7D%7D");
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
