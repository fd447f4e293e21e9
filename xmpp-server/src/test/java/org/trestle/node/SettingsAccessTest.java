package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.operations.backup.BackupTerminal.assertContains;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.cluster.api.Change;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.console.CommandDispatcher;

/** What a settings file manages, and the revocations that it leaves in place. */
@Tag("slow")
final class SettingsAccessTest {
    private static final String MANAGED = " --prune-managed";
    private static final String KEY =
            ", ssh-keys = [\"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGIYT+DqptZnq1UDvKuUi04iDZqXOCBcSIB4U6sEgkUc\"]";
    private static final String BASE =
            "domain = example.com\noperators.root { role = admin, password.file = secret }\n";
    private static final String FILE = BASE + """
            operators.ops { role = admin, password.file = secret, ssh = true%s }
            accounts."bob@example.com" { admin = true, password.file = secret }
            call-bridges.cb1 { secret.file = secret, manages-users = true }
            components.irc { secret.file = secret, privileges = [roster] }
            turn-users.phone.password.file = secret
            turn.secret.file = secret
            registration = true
            groups.Team.members = ["bob@example.com"]
            spaces.board { call-id = 1, owner = "bob@example.com", waiting-room = true, passcode.file = secret }
            spaces.daily { call-id = 2, owner-group = Team, passcode = null }
            """.formatted(KEY);

    private final SettingsOperator operator = new SettingsOperator();
    private FakeNode fake;
    private CommandDispatcher node;

    @BeforeEach
    void start(@TempDir Path place) throws IOException {
        fake = new FakeNode(place);
        fake.useSeededRandomness();
        node = fake.commands();
        operator.save("other", "another-secret-of-enough-length");
        operator.save("third", "a-third-secret-of-enough-length");
    }

    private String run(String line) throws IOException {
        return operator.run(node, line);
    }

    private String reported(String list) throws IOException {
        return String.valueOf(Json.read(run("settings diff s.conf --json")).get(list));
    }

    /** Leaves the data that release 1.2.0 had after it applied a file. */
    private void applyWithoutRecord(String text) throws IOException {
        operator.apply(node, text, "");
        Change.Builder change = Change.of();
        fake.tables.rows(".applied-settings").forEach(row -> change.delete(row.table(), row.key()));
        fake.tables.commit(change.build()).toCompletableFuture().join();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            user del ops | ops
            user passwd ops --password-file other | ops
            user role ops audit | ops
            user ssh disable ops | ops
            xmpp admin del bob | bob@example.com
            xmpp user passwd bob --password-file other | bob@example.com
            xmpp group member del Team bob | bob@example.com
            xmpp user end-access bob | bob@example.com,board,daily
            xmpp callbridge set-secret cb1 --secret-file other | cb1
            xmpp callbridge withdraw cb1 | cb1
            xmpp component withdraw irc roster | irc
            turn credentials del phone | phone
            space set board --passcode 4711 | board
            """)
    void aRevocationLastsUntilItIsLifted(String revocation, String holders) throws IOException {
        operator.apply(node, FILE, "");
        run(revocation);
        assertFalse(operator.apply(node, FILE, ""));
        long index = fake.tables.image().index();
        assertFalse(operator.apply(node, FILE, MANAGED + " --restore-access root"));
        assertEquals(index, fake.tables.image().index(), "a repetition writes nothing");
        assertNotEquals("[]", reported("lockouts"));
        assertTrue(operator.apply(node, FILE, " --restore-access " + holders));
        assertEquals("[]", reported("lockouts"));
    }

    @Test
    void aRotatedTurnKeyAndADeletedAccountDoNotBlockTheRestOfTheFile() throws IOException {
        operator.apply(node, FILE, "");
        run("turn credentials rotate");
        run("xmpp user del bob");
        assertTrue(operator.apply(node, FILE + "spaces.board.name = Board", ""));
        assertContains("turn.secret", reported("lockouts"));
        assertFalse(fake.accounts().exists("bob@example.com"));
    }

    @Test
    void aDismissalFromBeforeTheFirstRecordLasts() throws IOException {
        applyWithoutRecord(FILE);
        run("xmpp user end-access bob");
        assertFalse(operator.apply(node, FILE, ""));
        assertTrue(operator.apply(node, FILE.replace("passcode.file = secret", "passcode.file = other"), ""));
        assertFalse(operator.apply(node, FILE, ""));
    }

    @Test
    void aFileReturnsToItsOwnEarlierSecretButNotToARevokedOne() throws IOException {
        for (String source : List.of("secret", "other", "secret")) {
            assertTrue(operator.apply(node, BASE.replace("secret", source), ""));
        }
        operator.save("manual", "set-by-an-operator");
        run("user passwd root --password-file manual");
        assertTrue(operator.apply(node, BASE.replace("secret", "third"), ""));
        assertFalse(operator.apply(node, BASE.replace("secret", "other"), ""));
        assertFalse(operator.apply(node, BASE, " --name copy.conf"));
    }

    @Test
    void changesThatRevokeNothingAreCorrected() throws IOException {
        operator.apply(node, FILE, "");
        String export = run("settings export");
        for (String change : List.of(
                "space set board --passcode none",
                "space del board",
                "xmpp registration disable",
                "user role ops api")) {
            run(change);
            assertTrue(operator.apply(node, FILE, ""), change);
            assertEquals(export, run("settings export"), change);
        }
    }

    @Test
    void exactlyWhatTheFileManagedIsRemoved() throws IOException {
        operator.apply(node, BASE, "");
        run("space add Manual");
        run("user add manual api --password-file other");
        operator.apply(node, "spaces.other {}", " --name other.conf");
        String before = run("settings export");
        operator.apply(node, FILE, "");
        operator.apply(node, FILE, " --name copy.conf");

        assertFalse(operator.apply(node, BASE, ""));
        assertContains("operators.ops,", reported("remainingAccess"));
        assertContains("accounts.\"bob@example.com\".admin: true", reported("remainingAccess"));
        assertTrue(operator.apply(node, BASE, MANAGED));
        assertEquals(before, run("settings export"));
        assertEquals("[operators.manual, accounts.\"bob@example.com\"]", reported("remainingAccess"));
    }

    @ParameterizedTest
    @CsvSource({"--prune", "--prune-managed"})
    void aDeletedLineEndsItsGrantAndCanReturn(String option) throws IOException {
        applyWithoutRecord(FILE);
        assertFalse(operator.apply(node, FILE, ""));
        String export = run("settings export");
        assertTrue(operator.apply(node, FILE.replace(KEY, "").replace("admin = true,", ""), " " + option));
        assertEquals(
                export.replace("admin = true", "admin = false").replaceAll("\"ssh-ed[^\"]*\"", ""),
                run("settings export"));
        operator.apply(node, FILE, "");
        assertEquals(export, run("settings export"));
    }

    @Test
    void aMemberAddedByHandAndASpaceWithAReusedNameStay() throws IOException {
        operator.apply(node, FILE, "");
        run("xmpp user add eve --password-file other");
        run("xmpp group member add Team eve");
        run("space del board");
        run("space add board");
        operator.apply(node, BASE + "groups.Team {}", MANAGED);
        assertContains("members = [\"eve@example.com\"]", run("settings export"));
        run("space show board");
    }

    @Test
    void theLastOperatorAndUnnamedInputAreNotPruned() throws IOException {
        operator.apply(node, BASE, "");
        operator.save("s.conf", "operators.eve { role = audit, password.file = other }");
        for (String option : List.of(MANAGED, " --prune")) {
            assertContains(
                    "the last operator",
                    operator.attempt(node, "settings apply s.conf" + option).text());
        }
        assertContains(
                "--name", operator.attempt(node, "settings apply -" + MANAGED).text());
        operator.apply(node, BASE.replace("root", "next"), MANAGED);
        assertEquals("next (admin)\n", run("user list"));
    }
}
