package org.trestle.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.auth.accounts.AdministratorCredential;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.runtime.console.ApiCommandCall;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;

/** The checks of a settings file, and what applying it leaves alone. */
final class SettingsFileTest {
    private static final String BRIDGE =
            "domain = example.com\ncall-bridges.cb1 { secret { file = secret }, manages-users = true }\n";

    private final SettingsOperator operator = new SettingsOperator();
    private FakeNode fake;
    private CommandDispatcher node;

    @TempDir
    Path place;

    @BeforeEach
    void start() throws IOException {
        fake = new FakeNode(Files.createTempDirectory(place, "node"));
        fake.useSeededRandomness();
        node = fake.commands();
    }

    private long logIndex() {
        return fake.cluster().tables().image().index();
    }

    private String refusal(String text) throws IOException {
        operator.save("s.conf", text);
        long before = logIndex();
        SettingsOperator.Result result = operator.attempt(node, "settings apply s.conf");
        assertEquals(1, result.exit(), result.text());
        assertEquals(before, logIndex(), result.text());
        return result.text();
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aMistakeIsNamedWithItsLineBeforeAnythingChanges() throws IOException {
        operator.save("vault", "$ANSIBLE_VAULT;1.1;AES256\n3631\n");
        String cases = """
                regisration = true | did you mean
                registration = maybe | true or false
                motd = 'hello' | quotation mark
                motd = [a] | expected one value
                domains { example.org {} } | double quotes
                domains = [a] | expected a section
                accounts { bob@example.com {} } | double quotes
                accounts."bob@example.org" {} | add example.org to the section domains
                call-bridges.cb2.secret = a-secret-that-must-never-be-shown | { file = PATH }
                call-bridges.cb2.secret { file = absent } | no file ./absent
                call-bridges.cb2.secret { url = x } | { env = NAME }
                call-bridges.cb2 {} | needs this field
                call-bridges.CB1 {} | another spelling
                call-bridges.conference.secret { file = secret } | MUC service
                components.cb1.secret { file = secret } | in use
                operators.ops { role = root } | admin, audit or api
                groups.sales.members = ["bob@example.com"] | section accounts
                rooms."a@chat.example.com" {} | hosts no rooms
                rooms."a@conference.example.com" { owners = ["a@b.example"], members = ["a@b.example"] } | in both
                spaces { a.call-id = 1, b.call-id = 1 } | same value
                spaces.a.call-id = "#" | the call ID must be
                spaces.a.waiting-room = true | needs an owner
                upload.file = 5G | at most 4 GiB
                turn.lifetime = 10s | from 1m
                turn.lifetime = 86400 | needs a unit
                turn.lifetime = "604800" | needs a unit
                domain = example.org | line 1 has another value
                call-bridges { "cb1" { secret.file = other } } | line 2 has another value
                call-bridges.cb1 = null | line 2 has another value
                spaces { a { call-id = 1 }, a { call-id = 2 } } | has another value
                contact { abuse = ["xmpp:a"], abuse = ["xmpp:b"] } | has another value
                groups { 'Sales' {} } | quotation marks
                groups.“Sales”.roster = true | quotation marks
                groups.C# developers~{} | cut the name off
                ; groups.Sales {} | must start with #
                spaces.a.name = C# developers | cut the text off
                spaces.a.name = Room #1 | cut the text off
                groups.a.description = We use F# | cut the text off
                motd = The "A" team | would be lost
                operators.a { role = admin, password.file = vault } | still encrypted
                operators.a { role = admin, password { env = VAULT, optional = true } } | still encrypted
                space-branding.logo { file = secret } | PNG
                motd = ${PATH} | not available
                contact.abuse = [${?PATH}] | not available
                contact.abuse += x | not available
                """;
        for (String each : cases.lines().toList()) {
            String[] parts = each.split(" \\| ");
            String shown = refusal(BRIDGE + parts[0].replace("~", "\n") + "\n");
            assertTrue(shown.contains("s.conf, line 3: ") && shown.contains(parts[1]), each + "\n" + shown);
        }
        assertTrue(refusal("# nothing\n").contains("has no settings"));
        assertTrue(refusal("a.".repeat(50_000) + "a = 1").contains("too many dots"));
        assertTrue(refusal("a {".repeat(50_000)).contains("too deeply"));
        assertTrue(refusal("archive = 2\nregistration = 3").matches("(?s).*line 1: .*\n.*line 2: .*2 mistakes.*"));
    }

    @Test
    void theWorkEndsWithItsCommand() throws IOException {
        operator.hasDisconnected = true;
        assertTrue(refusal(BRIDGE).contains("disconnected"));
    }

    @Test
    void aFileWithOnlyOneReadingIsAccepted() throws IOException {
        operator.apply(node, """
                domain = example.com# the primary one
                domain = "example.com"
                spaces { a { name = Sales # of Europe
                  call-id = 1# short
                } }
                spaces { a { guests = false, owner = None }, b.name = "C#"#1
                }
                groups { Bob's team { description = none }, "'x'" {} }
                turn.lifetime = 7200000
                """, "");
        String export = operator.run(node, "settings export");
        for (String part : List.of(
                "name = \"Sales\"", "name = \"C#\"", "\"Bob's team\" {\n    description = null", "\"'x'\"", "\"2h\"")) {
            assertTrue(export.contains(part), part + export);
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void generatedNamesSurviveAnExport() throws IOException {
        List<String> words = List.of(
                "None", "none", "NONE", "null", "true", "off", "default", "include", "007", "1.10", "1e3", "-",
                "--force", "C#", "//", "'a'", "“b”", "\"", "\\", "${x}", "{{y}}", "a.b", "a,b", "=", ";", "[", "会议",
                "🙂", "İß");
        Random random = new Random(Long.getLong("trestle.seed", 1));
        operator.run(node, "xmpp domain example.com");
        for (int i = 0; i < 100; i++) {
            String name = i < words.size()
                    ? words.get(i)
                    : random.ints(3, 0, words.size())
                            .mapToObj(words::get)
                            .collect(Collectors.joining(random.nextBoolean() ? " " : ""));
            String address = name.matches("[a-z0-9][a-z0-9.]*") ? name : "s" + i;
            fake.spaces()
                    .spaces()
                    .add(
                            Map.of(
                                    MeetingSpaceField.NAME,
                                    name,
                                    MeetingSpaceField.URI,
                                    address,
                                    MeetingSpaceField.CALL_ID,
                                    address),
                            MeetingSpaceStore.Generate.NOTHING)
                    .toCompletableFuture()
                    .join();
            String group = name.matches("(?i)none|.*,.*") ? "g" + i : name;
            assertDoesNotThrow(
                    () -> ApiCommandCall.run(
                            node.find(List.of("xmpp", "group", "add")),
                            Map.of("group", List.of(group), "description", List.of(name)),
                            null,
                            ConsoleCommand.Permission.CHANGE),
                    group);
        }
        String export = operator.run(node, "settings export");
        assertFalse(operator.apply(node, export, " --prune"));
        start();
        operator.apply(node, export, "");
        assertEquals(export, operator.run(node, "settings export"));
        operator.apply(node, export.replaceAll("(?m)^( +(name|description) = ).*", "$1other"), "");
        operator.apply(node, export, "");
        assertEquals(export, operator.run(node, "settings export"));
    }

    @Test
    void noSpellingOfAnIncludeIsLoaded() throws IOException {
        Path included = Files.writeString(place.resolve("included.conf"), "motd = included");
        for (String blank : List.of(" ", "\n", "\u00a0", "\ufeff")) {
            for (String source : List.of(
                    "url(\"" + included.toUri() + "\")",
                    "required(file(\"secret\"))",
                    "classpath(\"reference.conf\")",
                    "file(\"" + included + "\")",
                    "\"" + included + "\"")) {
                assertTrue(refusal(BRIDGE + "include" + blank + source).contains("cannot include"), source);
            }
        }
    }

    @Test
    void aRemoteOperatorCannotUseReferences() throws IOException {
        CommandDispatcher.ConsoleUser admin =
                new CommandDispatcher.ConsoleUser(ConsoleCommand.Permission.CHANGE, true, "ops");
        for (String reference : List.of("file = secret", "env = SECRET", "file = secret, optional = true")) {
            operator.save("s.conf", "call-bridges.cb1.secret { " + reference + " }");
            assertTrue(operator.attempt(node, "settings apply s.conf", admin)
                    .text()
                    .contains("cannot be read over SSH or HTTPS"));
        }
        operator.save("s.conf", "motd = hello");
        CommandDispatcher.ConsoleUser audit =
                new CommandDispatcher.ConsoleUser(ConsoleCommand.Permission.LOOK, true, "eve");
        assertTrue(operator.attempt(node, "settings apply s.conf", audit).text().contains("read-only"));
        assertEquals(0, operator.attempt(node, "settings apply s.conf", admin).exit());
        assertTrue(operator.attempt(node, "settings export", audit).text().contains("motd = \"hello\""));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void anAmbiguousSecretIsRefusedUnlessTheClusterHasIt() throws IOException {
        String file = BRIDGE + "operators.ops { role = admin, password.file = secret }";
        operator.save("secret", "ADMIN_PASSWORD=kq7Zr2vXp9\n");
        assertTrue(refusal(file).matches("(?s).*cb1.secret: .*# verbatim.*ops.password: .*# verbatim.*"));
        operator.save("secret", "# verbatim\nADMIN_PASSWORD=kq7Zr2vXp9\n");
        assertTrue(operator.apply(node, file, ""));

        operator.save("secret", "ADMIN_PASSWORD=kq7Zr2vXp9\n");
        assertFalse(operator.apply(node, file, ""));
        assertTrue(operator.run(node, "settings diff s.conf").contains("keeps its secret for operators.ops.password"));
        assertTrue(operator.apply(node, file.replace("admin", "audit"), ""));
        operator.save("secret", "OTHER_PASSWORD=kq7Zr2vXp9\n");
        assertTrue(refusal(file).contains("# verbatim"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void anAmbiguousTokenSecretIsRefusedUnlessTheClusterHasIt() throws IOException {
        String file = "domain = example.com, jitsi.\"meet.example.com\" {}\n"
                + "jitsi-tokens.\"meet.example.com\" { issuer = app, key.file = key }";
        String secret = "JWT_APP_SECRET=" + SettingsOperator.SECRET;
        operator.save("key", secret);
        assertTrue(refusal(file).contains("# verbatim"));
        operator.save("key", "# verbatim\n" + secret);
        assertTrue(operator.apply(node, file, ""));
        operator.save("key", secret);
        assertTrue(operator.apply(node, file.replace("= app", "= other"), ""));
        operator.save("key", secret + "2");
        assertTrue(operator.attempt(node, "xmpp jitsi tokens enable meet.example.com app key")
                .text()
                .contains("# verbatim"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aSecondRunWritesNothingAndANewSecretKeepsTheRights() throws IOException {
        String file = BRIDGE + "operators.ops { role = admin, password { env = SECRET } }";
        assertTrue(operator.apply(node, file, ""));
        long before = logIndex();
        assertFalse(operator.apply(node, file, " --prune"));
        operator.save("secret", "the-next-secret");
        assertTrue(operator.run(node, "settings diff s.conf").endsWith("differ: 2\n"));
        assertEquals(before, logIndex());

        assertTrue(operator.apply(node, "call-bridges.cb1.secret { file = secret }", ""));
        assertTrue(operator.run(node, "xmpp callbridge list --show-secrets")
                .matches("(?s).*the-next-secret.*Manages users.*"));
    }

    @Test
    void aDemotionEndsTheOperatorsInvitations() throws IOException {
        operator.apply(node, "operators.ops { role = admin, password { file = secret } }", "");
        Tables tables = fake.cluster().tables();
        AdministratorCredential creator = AdministratorCredential.of(tables, fake.accounts(), "ops");
        assertFalse(creator.isRevoked(tables, fake.accounts()));
        operator.apply(node, "operators.ops.role = audit", "");
        assertTrue(creator.isRevoked(tables, fake.accounts()));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void onlyTheSectionsOfTheFileArePrunedAndOnlyOnRequest() throws IOException {
        operator.apply(
                node,
                BRIDGE
                        + "spaces.a {}, accounts.\"bob@example.com\".admin = true, groups.g.members = [\"bob@example.com\"]",
                "");
        fake.spaces()
                .spaces()
                .add(
                        Map.of(
                                MeetingSpaceField.URI,
                                "own",
                                MeetingSpaceField.OWNER_JID,
                                "bob@example.com",
                                MeetingSpaceField.PERSONAL,
                                "true"),
                        MeetingSpaceStore.Generate.NOTHING)
                .toCompletableFuture()
                .join();
        String less = "spaces {}, accounts {}, domains {}, groups.g.members = []";
        assertFalse(operator.apply(node, less, ""));
        assertEquals("""
                change accounts."bob@example.com"
                    admin: true -> false
                change groups.g
                    members: remove ["bob@example.com"]
                remove spaces.a
                WARNING: access remains, although not in the file: call-bridges.cb1
                WARNING: access remains, although not in the file: call-bridges.cb1.manages-users: true
                SUCCESS: settings changed: 3
                """, operator.run(node, "settings apply s.conf --prune"));
        assertTrue(operator.run(node, "xmpp user list").contains("bob@example.com"), "an account is never pruned");
        operator.run(node, "space show own");
        assertTrue(refusal("spaces.own.name = Taken").contains("another space"));
        assertTrue(refusal("domain = example.org").contains("--prune"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void storageServicesSurviveAnExportAndKeepTheirSecretsAndData() throws IOException {
        operator.apply(node, """
                postgres { url = "postgres://db.example.com/trestle", user = trestle, password { file = secret }, keep-days = 3 }
                upload-s3 { url = "https://S3.example.com:443/bucket/files", access-key { file = secret }, secret { file = secret }, region = west }
                """, "");
        String export = operator.run(node, "settings export");
        start();
        operator.supplySecrets(export, any -> "secret");
        assertTrue(operator.apply(node, export, ""));
        assertEquals(export, operator.run(node, "settings export"));

        assertTrue(refusal("postgres.url = \"postgres://other.example.com/trestle\"")
                .contains("postgres.password: a change of this entry needs"));
        operator.save("s.conf", "\npostgres {}");
        assertTrue(operator.attempt(node, "settings apply s.conf --prune")
                .text()
                .matches("(?s).*line 2.*would permanently delete.*"));
        assertEquals(export, operator.run(node, "settings export"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aRunThatFailedHalfwayContinues() throws IOException {
        String bob = "bob@example.com";
        operator.run(node, "xmpp domain example.com");
        fake.accounts().add(bob, "secret", false).toCompletableFuture().join();
        operator.save("s.conf", BRIDGE + "groups.g.members = [\"" + bob + "\"]");
        deleteOnceTheBridgeExists(bob);

        String failure = operator.attempt(node, "settings apply s.conf").text();
        assertTrue(failure.matches("(?s).*line 3.*changed so far: [1-9].*"), failure);

        fake.accounts().add(bob, "secret", false).toCompletableFuture().join();
        String rest = operator.run(node, "settings apply s.conf");
        assertTrue(rest.contains("groups.g") && !rest.contains("call-bridges"), rest);
    }

    private void deleteOnceTheBridgeExists(String account) {
        fake.tables.beforeNextCommit(() -> {
            if (fake.tables.size("callbridges") == 0) {
                deleteOnceTheBridgeExists(account);
            } else {
                fake.accounts().del(account).toCompletableFuture().join();
            }
        });
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theEncodingAndTheLineEndsDoNotMatter() throws IOException {
        String text = BRIDGE + "motd = \"Grüße\"\n";
        operator.apply(node, text, "");
        operator.save("conf/secret", "\ufeff" + SettingsOperator.SECRET + "\r\n");
        operator.files.remove("secret");
        for (Charset charset : List.of(UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            operator.files.put("conf/s.conf", ("\ufeff" + text.replace("\n", "\r\n")).getBytes(charset));
            assertEquals("Settings that differ: 0\n", operator.run(node, "settings diff conf/s.conf"));
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void componentsWithFullAddressesAreCheckedAndSurviveAnExport() throws IOException {
        String domains =
                "domain = chat.example.org\ndomains.\"example.net\" {}\ncomponents.sms.secret { file = secret }\n";
        String entry = "components.\"%s\".secret { file = secret }\n";
        String cases = """
                rooms.sms | "rooms.sms.chat.example.org"
                news.chat.example.org | write this name as news
                irc.example.com | neither below nor beside
                conference.example.net | MUC service
                sms.example.net | share an address with sms
                """;
        for (String each : cases.lines().toList()) {
            String[] parts = each.split(" \\| ");
            String shown = refusal(domains + entry.formatted(parts[0]));
            assertTrue(shown.contains(parts[1]), each + "\n" + shown);
        }

        String file = domains + entry.formatted("irc.example.org") + entry.formatted("rooms.sms.example.net")
                + "call-bridges.\"cb1.example.org\" { secret { file = secret }, manages-users = true }\n";
        operator.apply(node, file, "");
        long applied = logIndex();
        operator.apply(node, file, "");
        assertEquals(applied, logIndex());
        String export = operator.run(node, "settings export");
        for (String name : List.of("irc.example.org", "rooms.sms.example.net", "cb1.example.org")) {
            assertTrue(export.contains("\"" + name + "\" {"), export);
        }
    }
}
