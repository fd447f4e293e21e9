package org.trestle.node;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.crypto.HostTrustStore;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.logs.Logs;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.process.StartException;
import org.trestle.runtime.shell.CommandLineClient;
import org.trestle.runtime.shell.ConsoleException;

/** The entry point of {@code trestle dev}, which runs a throw-away node for the tests of a call bridge. */
public final class DevMain {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    private static final Logger log = LoggerFactory.getLogger(DevMain.class);
    private static final String JSON = "--json";
    private static final String USAGE = """
            trestle dev [--json]
              runs a throw-away node on loopback, with free ports, a call bridge and two users, and prints their
              secrets when they work. It ends with its parent process or at a signal, and deletes its data.
            """;

    private static final String DOMAIN = "example.test";
    private static final String BRIDGE = "cb1";
    private static final List<String> USERS = List.of("alice", "bob");
    private static final int SECRET_BYTES = 16;
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    /** A build server can pause a process for seconds. A single node has no failover that the long timeouts could delay. */
    private static final String OPTIONS = """
            trestle {
              data = data
              domain = %s
              node.name = only-for-tests
              listen { address = 127.0.0.1, client = 0, component = 0, cluster = 0, server = null, web = null, ssh = null }
              turn { port = 0, tls-port = null, peers.loopback = true }
              clients.plain-on-loopback = true
              cluster { lease = 1 minute, disk-stall = 1 minute }
            }
            """.formatted(DOMAIN);

    private final DevLifetime lifetime;
    private final SecureRandom random = new SecureRandom();
    private volatile @Nullable Node node;

    private DevMain(DevLifetime lifetime) {
        this.lifetime = lifetime;
    }

    public static void main(String[] words) {
        System.setOut(System.err); // The log must not mix with the addresses, which programs parse.
        Programs.runAndExit(words, DevMain::run);
    }

    static int run(List<String> words, PrintStream out, PrintStream err) {
        if (words.contains("--help") || words.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        boolean json = words.contains(JSON);
        try {
            for (String word : words) {
                if (!word.equals(JSON)) {
                    throw new ConfigurationException("unknown option " + word + "; usage: trestle dev [--json]");
                }
            }
            DevMain dev = new DevMain(new DevLifetime());
            Programs.onStop(dev::stop);
            DevAccess access = dev.start();
            out.print(json ? access.json() : access.text());
            DevLifetime.awaitEndOfParent();
            log.info("stopping, because the parent process has ended");
            return 0;
        } catch (ConfigurationException | StartException | ConsoleException | IOException failure) {
            String message = "cannot run the node for tests: " + failure.getMessage();
            err.println("trestle: " + message);
            if (json) {
                out.print(CommandLineClient.failureJson("invalid", message));
            }
            return 1;
        }
    }

    private DevAccess start() throws ConfigurationException, StartException, ConsoleException, IOException {
        Path directory = lifetime.directory();
        System.setProperty("java.io.tmpdir", directory.toString()); // Libraries unpack their native code there.
        NodeOptions options = NodeOptions.load(Files.writeString(directory.resolve("trestle.conf"), OPTIONS), null)
                .forDevelopment();
        NodeConfig config = options.node();
        Logs.set(new NodeConfig.Log(NodeConfig.LogLevel.WARN, config.log().format()));
        HostTrustStore.install();
        Node started = Node.start(options);
        node = started;
        Await.local(
                started.startup().serving(),
                START_TIMEOUT,
                "it did not serve within " + START_TIMEOUT.toSeconds() + " s; check the load of this host");

        // The node stores its first domain in the background, and this command waits for that.
        run(config, "domain", DOMAIN);
        String secret = addWithSecret(config, "callbridge", "add-secret", BRIDGE, "--secret-file");
        Map<String, String> users = new TreeMap<>();
        for (String name : USERS) {
            String jid = name + "@" + DOMAIN;
            users.put(jid, addWithSecret(config, "user", "add", jid, "--password-file"));
        }
        NodeConfig.Listen listen = config.listen();
        DevAccess access = new DevAccess(
                DOMAIN,
                listen.address(),
                listen.client(),
                listen.component(),
                BRIDGE + "." + DOMAIN,
                secret,
                users,
                config.data());
        access.verify();
        Logs.set(config.log());
        return access;
    }

    private String addWithSecret(NodeConfig config, String group, String verb, String name, String fileOption)
            throws IOException, ConsoleException {
        byte[] bytes = new byte[SECRET_BYTES];
        random.nextBytes(bytes);
        String secret = HexFormat.of().formatHex(bytes);
        Path file = Files.writeString(lifetime.directory().resolve(name + ".secret"), secret);
        run(config, group, verb, name, fileOption, file.toString());
        return secret;
    }

    /** Uses the console's socket, which verifies that a test's commands will reach the node too. */
    private static void run(NodeConfig config, String... words) throws IOException, ConsoleException {
        List<String> line = new ArrayList<>(List.of("--node", config.data().toString()));
        line.addAll(List.of(words));
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        if (CommandLineClient.type("xmpp", line, output, output) != 0) {
            throw new ConsoleException(output.toString(StandardCharsets.UTF_8).strip());
        }
    }

    /** A node that is still starting writes to the directory until the process ends, so only the cleanup process can delete that. */
    private void stop() {
        Node running = node;
        if (running == null) {
            return;
        }
        running.close();
        try {
            lifetime.deleteDirectory();
        } catch (IOException failure) {
            log.warn("cannot delete {}; will retry after the exit: {}", lifetime.directory(), failure.toString());
        }
    }
}
