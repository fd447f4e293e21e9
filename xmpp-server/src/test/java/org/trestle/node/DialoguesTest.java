package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.auth.callbridge.Secret;
import org.trestle.auth.fast.FastToken;
import org.trestle.auth.fast.FastTokenSlots;
import org.trestle.auth.fast.HashedTokenMechanism;
import org.trestle.auth.ldap.LdapSettingsStore;
import org.trestle.auth.scram.Credentials;
import org.trestle.cluster.api.Change;
import org.trestle.feature.ldap.TestLdapServer;
import org.trestle.feature.oidc.TestProvider;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.RecordingTerminal;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;
import org.trestle.server.WebhookReceiver;
import org.trestle.xmpp.component.SecretUse;
import org.trestle.xmpp.stream.UserEventListener;

/**
 * Checks the console's exact output. Each file in {@code src/test/dialogues/console} is a session with a node.
 * {@code $} precedes a command and {@code <} the reply to a prompt; the output follows. {@code !} precedes a command
 * that must fail, {@code = 2} one whose exit code is 2, and {@code #} a directive that changes the fake node between
 * commands. {@code -Dtrestle.golden=write} regenerates the files, and {@code -Dtrestle.dialogue=NAME} selects
 * those whose name matches the regular expression NAME.
 */
@Tag("slow")
@Tag("selection")
final class DialoguesTest {
    private static final Path DIALOGUES = Path.of("src/test/dialogues/console");

    private static final List<TestLdapServer> LDAP_SERVERS = new CopyOnWriteArrayList<>();
    private static final List<TestProvider> PROVIDERS = new CopyOnWriteArrayList<>();

    private static final List<WebhookReceiver> RECEIVERS = new CopyOnWriteArrayList<>();

    @TempDir
    Path data;

    @AfterAll
    static void stopServers() {
        RECEIVERS.forEach(WebhookReceiver::close);
        PROVIDERS.forEach(TestProvider::close);
        LDAP_SERVERS.forEach(TestLdapServer::close);
    }

    @TestFactory
    Stream<DynamicTest> dialogues() throws IOException {
        try (Stream<Path> files = Files.list(DIALOGUES)) {
            return files.sorted().toList().stream()
                    .filter(file -> file.getFileName()
                            .toString()
                            .matches(System.getProperty("trestle.dialogue", ".*") + "\\.txt"))
                    .map(file -> DynamicTest.dynamicTest(file.getFileName().toString(), () -> replay(file)));
        }
    }

    /** Every command must appear in a dialogue, so that no change of its output goes unnoticed. */
    @Test
    void everyCommandAnswersInTextAndInJson() throws IOException {
        CommandDispatcher commands = new FakeNode(data).commands();
        Set<String> answered = new HashSet<>();
        try (Stream<Path> files = Files.list(DIALOGUES)) {
            for (Path file : files.toList()) {
                for (String line : Files.readAllLines(file)) {
                    ConsoleCommand<?> command =
                            line.startsWith("$ ") || line.startsWith("= 2 ") ? command(commands, line) : null;
                    if (command != null) {
                        answered.add(command.words() + (line.endsWith(" --json") ? " --json" : ""));
                    }
                }
            }
        }
        List<String> missing = commands.commands().stream()
                .map(ConsoleCommand::words)
                .filter(words -> !words.equals("probe outside")) // It runs without a node; see ProbeMainTest.
                .filter(words -> !words.equals("node restart")) // It runs outside the node; see NodeRestartTest.
                .flatMap(words -> Stream.of(words, words + " --json"))
                .filter(words -> !answered.contains(words))
                .toList();
        assertEquals(List.of(), missing);
    }

    private static @Nullable ConsoleCommand<?> command(CommandDispatcher commands, String line) {
        CommandLineInvocation typed = invocation(line);
        List<String> words = new ArrayList<>(typed.arguments());
        if (!typed.program().equals("trestle")) {
            words.add(0, typed.program());
        }
        return words.contains("help") || words.contains("--help") ? null : commands.find(words);
    }

    private void replay(Path file) throws IOException {
        String expected = Files.readString(file);
        Path own = Files.createDirectory(data.resolve(file.getFileName()));
        FakeNode node = new FakeNode(own);
        CommandDispatcher commands = node.commands();
        StringBuilder actual = new StringBuilder();
        List<String> lines = expected.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.startsWith("# ")) {
                separate(actual).append(line).append('\n');
                applyDirective(node, own, line.substring(2));
            } else if (line.startsWith("$ ") || line.startsWith("! ") || line.startsWith("= 2 ")) {
                Deque<String> answers = new ArrayDeque<>();
                separate(actual).append(line).append('\n');
                while (i + 1 < lines.size() && lines.get(i + 1).startsWith("< ")) {
                    answers.add(lines.get(++i).substring(2));
                    actual.append(lines.get(i)).append('\n');
                }
                Recorder terminal = new Recorder(own, answers);
                int exit = commands.run(invocation(line), terminal);
                actual.append(terminal.shown
                        .toString()
                        .replace(own.toString(), "/DATA")
                        .replace("-o " + System.getProperty("user.name") + " ", "-o trestle ")
                        .replaceAll("ldap://127.0.0.1:\\d+", "ldap://127.0.0.1:389")
                        .replaceAll("http://127.0.0.1:\\d+(?=[\\s\"])", "http://127.0.0.1:PORT")
                        .replaceAll("\\?trial=[\\w.-]+", "?trial=…")
                        .replaceAll("ticket-[\\w-]{40,}", "ticket-…"));
                assertEquals("$!=".indexOf(line.charAt(0)), exit, line + "\n" + terminal.shown);
            }
        }
        if (System.getProperty("trestle.golden", "").equals("write")) {
            Files.writeString(file, actual);
        } else {
            assertEquals(expected, actual.toString());
        }
    }

    private static StringBuilder separate(StringBuilder actual) {
        return actual.length() == 0 ? actual : actual.append('\n');
    }

    private static void applyDirective(FakeNode node, Path data, String what) throws IOException {
        if (what.startsWith("sites: ")) {
            node.sites.layout(what.substring("sites: ".length()));
            return;
        }
        switch (what) {
            case "edges in both sites, and the only bridge and two files in the west" -> node.sites.addServices();
            case "this node has left by force" -> node.sites.leaveByForce();
            case "leader" ->
                node.status = TestClusterStatuses.three(org.trestle.cluster.api.NodeRole.LEADER, FakeNode.SELF, true);
            case "the two other nodes were restored and have served" -> node.machines.restoreOthers();
            case "this node has all floating addresses, and the others run no keepalived" ->
                node.floatingAddresses().set(1, "10.61.7.31 10.61.7.32 10.61.7.33", "", "");
            case "all nodes run keepalived, and one floating address is gone" ->
                node.floatingAddresses().set(3, "10.61.7.31", "10.61.7.32", "");
            case "all nodes run keepalived, and another floating address is gone" ->
                node.floatingAddresses().set(3, "10.61.7.31", "", "");
            case "both sites have taken over" -> node.machines.takeOverTwice(node.sites);
            case "a clone of the second node runs" -> node.machines.cloneSecond();
            case "this node is a clone" -> node.machines.becomeClone();
            case "the second node has a wrong MTU" -> node.status = TestClusterStatuses.withWrongMtu(FakeNode.SECOND);
            case "this node has a wrong MTU" -> node.status = TestClusterStatuses.withWrongMtu(FakeNode.SELF);
            case "the second node has a stuck thread" ->
                node.status = TestClusterStatuses.withStuckThread(FakeNode.SECOND);
            case "this node has a stuck thread" -> node.status = TestClusterStatuses.withStuckThread(FakeNode.SELF);
            case "all addresses have changed" -> node.machines.moveAll();
            case "three nodes up" -> node.status = TestClusterStatuses.allUp(FakeNode.SELF);
            case "follower" ->
                node.status =
                        TestClusterStatuses.three(org.trestle.cluster.api.NodeRole.FOLLOWER, FakeNode.SECOND, true);
            case "no quorum" ->
                node.status =
                        TestClusterStatuses.three(org.trestle.cluster.api.NodeRole.NO_QUORUM, FakeNode.SECOND, false);
            case "no leader" ->
                node.status =
                        TestClusterStatuses.three(org.trestle.cluster.api.NodeRole.NO_QUORUM, FakeNode.SECOND, true);
            case "this node alone in the east" -> TestClusterStatuses.label(node, "east", "west", "west");
            case "cb1 connected to this node" -> node.connected("cb1.example.com");
            case "a program and a standby have the old secret of cb1" -> {
                String old = Secret.of("ABCDEFGHIJKLMNOPAb1").fingerprint();
                List<SecretUse> uses = List.of(
                        new SecretUse(old, "192.0.2.1", "", true), new SecretUse(old, "192.0.2.2", "media2", false));
                SecretUse.RPC.serve(node.cluster().rpc(), name -> CompletableFuture.completedFuture(uses));
            }
            case "alice has logged in from an address with a line feed" ->
                node.userEvents.record(
                        Jid.of("alice@example.com/my phone"),
                        false,
                        UserEventListener.Kind.LOGIN,
                        () -> "logged in from\n192.0.2.7");
            case "cb1 was slow, and the cluster has removed carol from its call" -> node.endCallOfSlowBridge();
            case "cb1 has two instances" -> new FakeBridgeInstances(node.cluster(), new FrozenTimers()).start();
            case "the pool cb1 has three instances, and calls on two" -> new FakePool(node.cluster()).start();
            case "the pool cb1 has persistent rooms on media2" -> new FakePool(node.cluster()).addEmptyRooms("media2");
            case "alice is in a call of cb1" ->
                node.cluster()
                        .directory()
                        .bind(
                                "alice@example.com",
                                "desk",
                                "alice",
                                FakePool.directedPresence("standup@cb1.example.com/alice"));
            case "the calls of media2 have ended" -> new FakePool(node.cluster()).endCallsOf("media2");
            case "media1 reads slowly" -> new FakePool(node.cluster()).slowDown("media1");
            case "further connectors of cb1 wait or are refused" ->
                new FakePool(node.cluster()).addInactiveConnectors();
            case "media2 has stopped" -> new FakePool(node.cluster()).disconnect("media2");
            case "cb2 connected to this node" -> node.connected("cb2.example.com");
            case "cb2 hosts spaces, and has a heartbeat" -> FakeCalls.addSecondHost(node);
            case "focus and a bridge" -> node.conference("meet.example.com");
            case "a public key in token.pem, its private one in token.key" -> {
                KeyPair keys = keys();
                Files.writeString(data.resolve("token.pem"), pem("PUBLIC KEY", keys.getPublic()));
                Files.writeString(data.resolve("token.key"), pem("PRIVATE KEY", keys.getPrivate()));
                Files.write(data.resolve("token.der"), keys.getPrivate().getEncoded());
                Files.writeString(
                        data.resolve("token.both"),
                        pem("PUBLIC KEY", keys.getPublic()) + pem("PRIVATE KEY", keys.getPrivate()));
            }
            case "a key in UTF-16 in windows.pub, and as PuTTY saves it in putty.pub" -> {
                String key = "AAAAC3NzaC1lZDI1NTE5AAAAIDlms0iNjKenh9NDsjLBEO8toiyti4Ap2IlZdwsyt/K2";
                Files.writeString(data.resolve("windows.pub"), "ssh-ed25519 " + key + "\r\n", StandardCharsets.UTF_16);
                Files.writeString(
                        data.resolve("putty.pub"),
                        "---- BEGIN SSH2 PUBLIC KEY ----\r\n" + key + "\r\n---- END SSH2 PUBLIC KEY ----\r\n");
            }
            case "a call with two participants in every space" -> FakeCalls.start(node);
            case "bob has three sessions" ->
                Stream.of("desk", "phone", "tablet")
                        .forEach(resource ->
                                node.cluster().directory().bind("bob@example.com", resource, resource, new byte[0]));
            case "bob's phone has a token" -> {
                FastToken token = new FastToken(
                        HashedTokenMechanism.EXPORTER,
                        "secret",
                        Instant.parse("2126-11-01T15:30:00Z"),
                        Instant.parse("2126-11-22T15:30:00Z"),
                        ((Credentials) node.accounts())
                                .passwordVersions("bob@example.com")
                                .get(0));
                node.accounts()
                        .tokens()
                        .write(
                                "bob@example.com",
                                new FastTokenSlots(
                                        "5f1c09a2b7e4", "Conversations on Pixel", null, token, Change.ABSENT));
                node.cluster().directory().bind("bob@example.com", "Conversations/5f1c09a2b7e4", "phone", new byte[0]);
            }
            case "alice is in an LDAP directory" -> {
                TestLdapServer ldap = new TestLdapServer();
                LDAP_SERVERS.add(ldap);
                ldap.addUser("alice");
                new LdapSettingsStore(node.cluster().tables()).put(ldap.settings("example.com"));
            }
            case "the participants report their quality" -> FakeCalls.report(node);
            case "a call from outside" -> node.outside.call("198.51.100.7");
            case "all three nodes answer" -> node.connectThirdNodeToDns();
            case "alice has uploaded two files" -> FakeFileTransfer.addFiles(node.cluster());
            case "three spam reports" -> node.spamReports();
            case "an OpenID provider" -> {
                TestProvider provider = new TestProvider();
                PROVIDERS.add(provider);
                provider.configure(node.cluster().tables(), "example.com");
            }
            case "a webhook that accepts requests" -> {
                WebhookReceiver receiver = new WebhookReceiver();
                RECEIVERS.add(receiver);
                node.commands()
                        .run(invocation("$ trestle call webhook set " + receiver.url()), new RecordingTerminal());
            }
            case "two rooms" -> node.rooms();
            case "three allocations" -> node.turn.allocations = 3;
            case "nearly full" -> node.status = TestClusterStatuses.full();
            case "removed" -> node.status = TestClusterStatuses.removed();
            case "calls and refusals" -> node.turn.inUse();
            case "bob disabled, carol a guest" -> {
                node.accounts().enable("bob@example.com", false);
                node.accounts().expireAt("carol@example.com", Instant.parse("2126-11-21T15:30:00Z"));
            }
            case "locked keys in the file area" -> copyKeys(data, "pkcs8.key", "traditional.key");
            case "a certificate and locked keys in the file area" -> copyKeys(data, "inspected.crt", "pkcs8.key");
            case "a picture logo.webp" ->
                Files.write(
                        data.resolve("logo.webp"),
                        Base64.getDecoder().decode("UklGRhoAAABXRUJQVlA4TA0AAAAvAAAAEAcQERGIiP4HAA=="));
            case "a file users.csv" ->
                Files.writeString(data.resolve("users.csv"), "bob@example.com,secret\ncarol@example.com,secret\n");
            case "an export old.xml, and a truncated copy cut.xml" -> {
                String export = """
                        <server-data xmlns='urn:xmpp:pie:0'>
                        <host jid='example.com'>
                        <user name='alice' password='secret'><vCard xmlns='vcard-temp'/><notes xmlns='example'/></user>
                        </host>
                        <host jid='example.org'><user name='bob' password='secret'/></host>
                        </server-data>
                        """;
                Files.writeString(data.resolve("old.xml"), export);
                Files.writeString(data.resolve("cut.xml"), export.substring(0, 100));
            }
            case "an export banned.xml, in which eve is banned and the ban of fay was lifted" ->
                Files.writeString(data.resolve("banned.xml"), """
                        <server-data xmlns='urn:xmpp:pie:0'><host jid='example.com'>
                        <user name='eve' password='secret'><query xmlns='jabber:iq:private'>
                        <banned xmlns='jabber:ejabberd:banned'><reason>spam</reason></banned></query></user>
                        <user name='fay' password='secret'><query xmlns='jabber:iq:private'>
                        <banned xmlns='jabber:ejabberd:banned'/></query></user>
                        </host></server-data>
                        """);
            case "alone" -> node.status = TestClusterStatuses.alone();
            case "edits in connector.conf and bridge.conf" -> {
                Files.writeString(
                        data.resolve("connector.conf"),
                        "trestle.connector { nodes = [\"lb:5223\"], program.controlled = [second.example.com] }\n",
                        StandardOpenOption.APPEND);
                Files.writeString(
                        data.resolve("bridge.conf"), "trestle.bridge.media = mesh\n", StandardOpenOption.APPEND);
                Files.copy(data.resolve("connector.conf"), data.resolve("remote.conf"));
                Files.writeString(data.resolve("broken.conf"), "trestle.connector {\n");
            }
            case "a passphrase in a file" -> Files.writeString(data.resolve("passphrase"), "correct horse\n");
            case "a file contacts.csv" ->
                Files.writeString(data.resolve("contacts.csv"), "bob@example.com,carol@example.com\n");
            case "a file users.csv with a wrong line" ->
                Files.writeString(data.resolve("users.csv"), "carol@example.com,secret\nnobody\n");
            case "a file users.csv with wrong lines only" -> Files.writeString(data.resolve("users.csv"), "nobody\n");
            case "a file contacts.csv with a wrong line" ->
                Files.writeString(
                        data.resolve("contacts.csv"),
                        "bob@example.com,carol@example.com\nbob@example.com,nobody\nbob@example.com\n");
            default -> throw new IllegalArgumentException(what);
        }
    }

    private static KeyPair keys() {
        try {
            return KeyPairGenerator.getInstance("RSA").generateKeyPair();
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException(missing);
        }
    }

    private static String pem(String kind, Key key) {
        return "-----BEGIN " + kind + "-----\n" + Base64.getMimeEncoder().encodeToString(key.getEncoded())
                + "\n-----END " + kind + "-----\n";
    }

    private static void copyKeys(Path data, String... names) throws IOException {
        for (String name : names) {
            try (InputStream key = Objects.requireNonNull(DialoguesTest.class.getResourceAsStream("/keys/" + name))) {
                Files.write(data.resolve("pki").resolve(name), key.readAllBytes());
            }
        }
    }

    /** Parses a command line. Spaces separate words, except inside double quotes. */
    private static CommandLineInvocation invocation(String line) {
        List<String> words = new ArrayList<>();
        StringBuilder word = new StringBuilder();
        boolean quoted = false;
        for (char c : (line.replaceFirst("^(= 2|.) ", "") + " ").toCharArray()) {
            if (c == '"') {
                quoted = !quoted;
            } else if (c != ' ' || quoted) {
                word.append(c);
            } else if (word.length() > 0) {
                words.add(word.toString());
                word.setLength(0);
            }
        }
        return new CommandLineInvocation(words.get(0), words.subList(1, words.size()));
    }

    /** A terminal that records output and answers prompts from the dialogue. */
    private static final class Recorder implements Terminal {
        private final Path directory;
        private final Deque<String> answers;
        private final StringBuilder shown = new StringBuilder();

        Recorder(Path directory, Deque<String> answers) {
            this.directory = directory;
            this.answers = answers;
        }

        @Override
        public void live(String text) {
            out(text);
        }

        @Override
        public void out(String text) {
            shown.append(text);
        }

        @Override
        public void err(String text) {
            shown.append(text);
        }

        @Override
        public byte[] file(String name) throws IOException, ConsoleException {
            if (name.equals("-")) {
                return (answers.remove() + "\n").getBytes(StandardCharsets.UTF_8);
            }
            Path file = directory.resolve(name);
            if (!Files.isRegularFile(file)) {
                throw new ConsoleException("there is no file " + name + " here");
            }
            return Files.readAllBytes(file);
        }

        @Override
        public AtomicFileOutputStream create(String name, boolean replace) throws ConsoleException {
            Path file = directory.resolve(name);
            if (Files.exists(file) && !replace) {
                throw new ConsoleException(name + " already exists; choose another name, or add --force to replace it");
            }
            return new AtomicFileOutputStream() {
                private final ByteArrayOutputStream content = new ByteArrayOutputStream();

                @Override
                public void write(byte[] bytes, int offset, int length) {
                    content.write(bytes, offset, length);
                }

                @Override
                public String finish() throws IOException {
                    return Files.write(file, content.toByteArray()).toString();
                }
            };
        }

        @Override
        public String secret(String prompt) throws ConsoleException {
            if (answers.isEmpty()) {
                throw new ConsoleException("there is no terminal to prompt on");
            }
            shown.append(prompt).append('\n');
            return answers.remove();
        }
    }
}
