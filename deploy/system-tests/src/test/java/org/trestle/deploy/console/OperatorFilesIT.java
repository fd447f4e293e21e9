package org.trestle.deploy.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;
import org.trestle.testing.RefusingPort;

/** A node with the smallest heap handles or refuses every file that a command can read, at the limits of its size. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class OperatorFilesIT {
    private static final int MIB = 1 << 20;
    private static final int TRANSFER_LIMIT = 16 * MIB;

    /** A test host can pause. The slowest commands are printed. */
    private static final Duration TIME_LIMIT = Duration.ofSeconds(120);

    private static final Pattern FILE_IN_USAGE = Pattern.compile("FILE|<[a-z-]*(file|bundle|root)>");
    private static final Pattern FILE_IN_CALL = Pattern.compile("\\{(\\w+)}");

    /** A call of each command, with a valid file in each pair of braces. PEER refuses connections, and # is a new number. */
    private static final List<String> CALLS = """
            xmpp callbridge add-secret cb# --secret-file {secret}
            xmpp callbridge set-secret cb --secret-file {secret}
            xmpp callbridge rotate-secret cb --secret-file {secret}
            xmpp component add gw# --secret-file {secret}
            xmpp component set-secret gw --secret-file {secret}
            xmpp component rotate-secret gw --secret-file {secret}
            xmpp user add u# --password-file {secret}
            xmpp user passwd alice --password-file {secret}
            xmpp user import {csv} --dry-run
            xmpp user import-passwords {csv} --dry-run
            xmpp user import-contacts {csv}
            xmpp ldap set trestle.test --url ldaps://PEER --base dc=a --bind-dn cn=a --password-file {secret} --ca-file {crt}
            xmpp ldap test bob@staff.test --password-file {secret}
            xmpp oidc set --issuer https://PEER --client-id a --secret-file {secret} --ca-file {crt}
            xmpp jitsi tokens enable meet.trestle.test app {secret}
            xmpp jitsi files enable meet.trestle.test {key}
            xmpp federation ca add ca# {crt}
            xmpp store postgres enable jdbc:postgresql://PEER/a a --password-file {secret}
            xmpp import {xml} --dry-run
            xmpp upload s3 enable https://PEER/files a --secret-file {secret} --token-file {secret} --bundle {crt}
            xmpp certs {key} {crt} {crt} --force
            xmpp multi_domain add d#.test {key} {crt} {crt} --force
            xmpp cluster trust {crt}
            trestle user add op# admin --password-file {secret}
            trestle user passwd op --password-file {secret}
            trestle user key add op {secret}
            trestle space branding set logo {secret}
            trestle call webhook set https://PEER/ --secret-file {secret}
            trestle pki inspect {crt}
            trestle pki unlock {locked} --password-file {secret}
            trestle pki match {key} {crt}
            trestle pki verify {crt} {crt} {crt}
            trestle turn certs {key} {crt} {crt} --force
            trestle turn credentials add t# --password-file {secret}
            trestle turn credentials rotate --secret-file {secret}
            trestle backup snapshot b# --password-file {secret}
            trestle backup check {backup} --password-file {secret}
            trestle backup rollback {backup} --password-file {secret}
            trestle backup restore {backup} --password-file {secret}
            trestle backup schedule set https://PEER/backups a --password-file {secret} --secret-file {secret} --token-file {secret} --bundle {crt}
            trestle edge publish e#.test {key} {crt} {crt} --force
            trestle syslog server add 127.0.0.1 PORT {crt} --transport tls
            trestle settings diff {settings}
            trestle settings apply {settings}
            """.lines().toList();

    /** These write their file, or are programs of their own that read a configuration. */
    private static final Pattern WITHOUT_INPUT = Pattern.compile("xmpp export .*|.* \\[?--config FILE.*");

    private ProcessCluster cluster;
    private NodeProcess node;
    private Path directory;
    private int numbers;

    @BeforeAll
    void start() throws Exception {
        cluster = ProcessCluster.onLoopback().withCheapJava();
        node = cluster.node(1);
        node.java("-Xmx256m");
        node.start();
        node.awaitConsole();
        directory = Files.createDirectory(node.directory().resolveSibling("files"));
        String secret = Files.writeString(directory.resolve("secret"), "kX9vQ2mTz7LpW4cRb8Hn")
                .toString();
        Shell.run(
                ("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=trestle.test -addext subjectAltName=DNS:trestle.test"
                                + " -keyout " + directory + "/key -out " + directory + "/crt")
                        .split(" "));
        Shell.run(("openssl pkey -aes256 -passout file:" + secret + " -in " + directory + "/key -out " + directory
                        + "/locked")
                .split(" "));
        for (String line : List.of(
                "xmpp domain trestle.test",
                "xmpp user add alice --password-file " + secret,
                "xmpp multi_domain add staff.test",
                "xmpp ldap set staff.test --base dc=a --force --url ldaps://127.0.0.1:" + RefusingPort.shared(),
                "xmpp callbridge add cb",
                "xmpp component add gw",
                "xmpp jitsi enable meet.trestle.test",
                "trestle user add op admin --password-file " + secret)) {
            node.command(line.split(" "));
        }
        Shell.run(
                NodeProcess.DISTRIBUTION + "/bin/trestle",
                "--node",
                node.directory().toString(),
                "backup",
                "snapshot",
                directory + "/backup",
                "--password-file",
                secret);
        Files.move(directory.resolve("backup.bak"), directory.resolve("backup"));
    }

    @AfterAll
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void everyFileOfEveryCommandHasACall() throws IOException {
        List<String> usages = Files.readAllLines(Path.of("../docs/reference/commands.md")).stream()
                .filter(line -> line.startsWith("| `"))
                .map(line -> line.split("`", -1)[1])
                .filter(usage -> FILE_IN_USAGE.matcher(usage).find()
                        && !WITHOUT_INPUT.matcher(usage).matches())
                .toList();
        assertEquals(CALLS.size(), usages.size(), usages::toString);
        for (String usage : usages) {
            String command = usage.replaceFirst(" [<\\[].*", " ");
            long files = FILE_IN_USAGE.matcher(usage).results().count();
            assertTrue(
                    CALLS.stream()
                            .anyMatch(call -> call.startsWith(command)
                                    && FILE_IN_CALL.matcher(call).results().count() == files),
                    usage);
        }
    }

    @Test
    void anyFileIsHandledOrRefused() throws IOException {
        String certificate = Files.readString(directory.resolve("crt"));
        Path lines = file("lines", "", i -> "a\n", "", TRANSFER_LIMIT);
        List<Path> secrets =
                List.of(lines, file("notes", "", i -> "a\n", "", MIB), file("word", "", i -> "word" + i, "", MIB));
        List<Path> certificates = List.of(
                lines,
                file("bundle", "", i -> certificate, "", 4 * MIB),
                file("nested", "", i -> "0\u007f", "", 4 * MIB));
        Map<String, List<Path>> byKind = new HashMap<>();
        List.of("key", "crt", "locked").forEach(kind -> byKind.put(kind, certificates));
        byKind.put("secret", secrets);
        byte[] nested = Files.readAllBytes(certificates.getLast());
        for (int i = 1; i < nested.length; i += 2) {
            nested[i] = (byte) 0x80; // Each pair of bytes opens a sequence of indefinite length.
        }
        Files.write(certificates.getLast(), nested);

        List<String> problems = new ArrayList<>();
        for (String call : CALLS) {
            for (MatchResult slot : FILE_IN_CALL.matcher(call).results().toList()) {
                for (Path file : byKind.getOrDefault(slot.group(1), List.of(lines))) {
                    try {
                        run(call.substring(0, slot.start()) + file + call.substring(slot.end()), file);
                    } catch (AssertionError failed) {
                        assertTrue(node.alive(), failed::getMessage);
                        problems.add(failed.getMessage());
                    }
                }
            }
        }
        problems.forEach(System.out::println);
        assertEquals(List.of(), problems);
    }

    @Test
    void csvFiles() throws IOException {
        String users = "xmpp user import-passwords FILE --dry-run --json";
        expect(
                "\"added\":8",
                users,
                file("csv", "", i -> "user" + (100_000 + i) + ",ж" + "p".repeat(190) + "\n", "", TRANSFER_LIMIT));
        expect("\"refused\":95000", users, file("csv", "", i -> "a\n", "", 190_000));
        expect("split it", users, file("csv", "", i -> "a,b\n", "", TRANSFER_LIMIT));
        expect("has more than", users, file("csv", "", i -> "a,", "", TRANSFER_LIMIT));
        expect("the file is empty", users, file("csv", "", i -> "\u00a0\n", "", TRANSFER_LIMIT));
        expect(
                "split it",
                "xmpp user import-contacts FILE",
                file("csv", "", i -> i % 1_000 == 0 ? "\nalice" : ",alice", "", TRANSFER_LIMIT));
    }

    @Test
    void settingsFiles() throws IOException {
        String diff = "trestle settings diff FILE --json";
        IntFunction<String> account = i -> "accounts.\"u" + (100_000 + i) + "@trestle.test\".admin = false\n";
        expect(
                "\"differs\":true",
                diff,
                file("conf", "", account, "", 80_000 * account.apply(0).length()));
        expect("split it", diff, file("conf", "", account, "", 12 * MIB));
        expect("split it", diff, file("conf", "", account, "", 4 * TRANSFER_LIMIT));
        expect("mistakes", diff, file("conf", "", i -> "a" + i + "=1\n", "", 4 * MIB));
        expect("\"differs\":false", diff, file("conf", "# ж\ndomain = trestle.test", i -> "\r", "", 12 * MIB));
        expect("mistake", diff, file("conf", "a = 1\nb = ж", i -> " word", "", 12 * MIB));
    }

    /** The manual allows 100,000 accounts for twice this heap. */
    @Test
    void theExportOfAFullClusterIsAccepted() throws IOException {
        int accounts = 40_000;
        int perGroup = 5_000;
        IntFunction<String> name = i -> "firstname.lastname" + (100_000 + i);
        String key = "A".repeat(27) + "=";
        IntFunction<String> user =
                i -> "<user name='" + name.apply(i) + "' password='scram:" + key + "," + key + ",AAAAAAAA,4096'/>";
        String start = "<server-data xmlns='urn:xmpp:pie:0'><host jid='trestle.test'>";
        String end = "</host></server-data>";
        expect(
                ": " + accounts,
                "xmpp import FILE",
                file(
                        "xml",
                        start,
                        user,
                        end,
                        (start + end).length() + accounts * user.apply(0).length()));
        for (int first = 0; first < accounts; first += perGroup) {
            node.command("xmpp", "group", "add", "g" + first, "--roster", "off");
            node.command(Stream.concat(
                            Stream.of("xmpp", "group", "member", "add", "g" + first),
                            IntStream.range(first, first + perGroup).mapToObj(name))
                    .toArray(String[]::new));
        }
        // This client cannot tell the node that the files of the secrets are absent.
        String export = node.command("trestle", "settings", "export").replaceAll("(?m)^.*optional = true }$", "");
        assertTrue(export.contains(name.apply(accounts - 1)), () -> start(export));
        expect(
                "\"differs\":false",
                "trestle settings diff FILE --json",
                Files.writeString(directory.resolve("export.conf"), export));
    }

    @Test
    void xmlFiles() throws IOException {
        String check = "xmpp import FILE --dry-run";
        String user =
                "<server-data xmlns='urn:xmpp:pie:0'><host jid='trestle.test'><user name='bob' password='secret'>";
        String end = "</user></host></server-data>";
        String vCard = user + "<vCard xmlns='vcard-temp'>";
        expect("changed nothing", check, file("xml", vCard, i -> "<a/>", "</vCard>" + end, MIB / 2 - 1_000));
        expect("larger than 4 MiB", check, file("xml", vCard, i -> "<a/>", "</vCard>" + end, TRANSFER_LIMIT));
        expect("levels deep", check, file("xml", vCard, i -> "<a>", "", MIB));
        expect("different names", check, file("xml", user + "<a>", i -> "<n" + i + "/>", "</a>" + end, TRANSFER_LIMIT));
        expect(
                "PEP nodes",
                check,
                file(
                        "xml",
                        user + "<pubsub xmlns='http://jabber.org/protocol/pubsub#owner'>",
                        i -> "<configure node='" + i + "'/>",
                        "</pubsub>" + end,
                        TRANSFER_LIMIT));
    }

    /** Writes as many parts as fit into a file of this size. */
    private Path file(String name, String start, IntFunction<String> part, String end, int bytes) throws IOException {
        StringBuilder text = new StringBuilder(start);
        int left = bytes - (start + end).getBytes(UTF_8).length;
        for (int i = 0; ; i++) {
            String next = part.apply(i);
            left -= next.getBytes(UTF_8).length;
            if (left < 0) {
                return Files.writeString(directory.resolve("large-" + name), text.append(end));
            }
            text.append(next);
        }
    }

    private void expect(String part, String call, Path file) {
        String answer = run(call.replace("FILE", file.toString()), file);
        assertTrue(answer.contains(part), () -> part + " is not in " + start(answer));
    }

    private String run(String call, Path file) {
        String line = FILE_IN_CALL
                .matcher(call)
                .replaceAll(valid -> directory.resolve(valid.group(1)).toString())
                .replace("PEER", "127.0.0.1:PORT")
                .replace("PORT", Integer.toString(RefusingPort.shared()))
                .replace("#", Integer.toString(numbers++));
        String shown = call.replace(directory + "/", "");
        Set<String> read = new HashSet<>();
        long start = System.nanoTime();
        AdminSocket.Answer answer = AdminSocket.execute(node.directory(), "", read::add, line.split(" "));
        Duration time = Duration.ofNanos(System.nanoTime() - start);
        if (time.toSeconds() >= 2) {
            System.out.println("measured: " + time.toMillis() + " ms for " + shown);
        }
        assertNotNull(answer, () -> shown + " has no answer: " + start(node.tail()));
        String text = Objects.requireNonNull(answer).text();
        assertTrue(read.contains(file.toString()), () -> shown + " has not read its file: " + start(text));
        assertFalse(text.contains("internal error"), () -> shown + ": " + start(text));
        assertTrue(time.compareTo(TIME_LIMIT) < 0, shown + " has taken " + time);
        return text;
    }

    private static String start(String text) {
        return text.substring(0, Math.min(text.length(), 300));
    }
}
