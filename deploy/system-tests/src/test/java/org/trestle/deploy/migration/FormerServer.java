package org.trestle.deploy.migration;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.client.RawClient;

/** Runs Debian's Prosody or ejabberd for the test domain, as the server that an operator migrates from. */
final class FormerServer implements AutoCloseable {
    static final List<String> USERS = List.of("alice", "bob", "carol");

    private static final String DOMAIN = ProcessCluster.DOMAIN;

    private final Path directory;
    private final int port;
    private final ServerProcess process = new ServerProcess();

    private FormerServer(Path directory) throws IOException {
        this.directory = directory;
        this.port = Ports.free(2, List.of("127.0.0.1"));
    }

    static String password(String user) {
        return "password of " + user;
    }

    /** Keeps its data in the subdirectory {@code data}. */
    static FormerServer prosody(Path directory) throws Exception {
        Programs.need("prosody", "prosodyctl", "prosody-migrator");
        FormerServer server = new FormerServer(directory);
        Files.createDirectory(directory.resolve("data"));
        String config = Files.writeString(
                        directory.resolve("prosody.cfg.lua"), """
                run_as_root = true
                data_path = "%1$s/data"
                certificates = "%1$s"
                log = { warn = "*console" }
                interfaces = { "127.0.0.1" }
                c2s_ports = { %2$d }
                c2s_require_encryption = false
                allow_unencrypted_plain_auth = true
                authentication = "internal_hashed"
                modules_enabled = { "roster", "saslauth", "disco", "ping", "pep", "private", "blocklist", "vcard_legacy", "bookmarks", "mam" }
                modules_disabled = { "s2s" }
                VirtualHost "%3$s"
                Component "conference.%3$s" "muc"
                modules_enabled = { "muc_mam" }
                """.formatted(directory, server.port, DOMAIN))
                .toString();
        for (String user : USERS) {
            Shell.run("prosodyctl", "--config", config, "register", user, DOMAIN, password(user));
        }
        server.start(new ProcessBuilder("prosody", "--config", config, "-F"), 1);
        return server;
    }

    /** @param sql whether to keep the data in the SQLite file {@code ejabberd.db} instead of Mnesia */
    static FormerServer ejabberd(Path directory, boolean sql) throws Exception {
        Programs.need("erl", "sqlite3");
        FormerServer server = new FormerServer(directory);
        String database =
                "sql_type: sqlite\nsql_database: " + directory + "/ejabberd.db\ndefault_db: sql\nauth_method: sql\n";
        Path config = Files.writeString(
                directory.resolve("ejabberd.yml"),
                (sql ? database : "") + """
                hosts: [%s]
                loglevel: warning
                auth_password_format: scram
                api_permissions: { all: { from: mod_http_api, who: all, what: "*" } }
                listen:
                  - { port: %d, ip: 127.0.0.1, module: ejabberd_c2s }
                  - { port: %d, ip: 127.0.0.1, module: ejabberd_http, request_handlers: { /api: mod_http_api } }
                modules:
                  mod_admin_extra: {}
                  mod_blocking: {}
                  mod_caps: {}
                  mod_mam: { default: always }
                  mod_muc: { default_room_options: { mam: true } }
                  mod_offline: {}
                  mod_ping: {}
                  mod_privacy: {}
                  mod_private: {}
                  mod_pubsub: { plugins: [flat, pep] }
                  mod_roster: {}
                  mod_shared_roster: {}
                  mod_vcard: {}
                """.formatted(DOMAIN, server.port, server.port + 1));
        // Without a node name, Erlang starts no port mapper that would outlive the test.
        ProcessBuilder erlang = new ProcessBuilder(
                "erl",
                "-noinput",
                "+S",
                "1",
                "-pa",
                ejabberdLibraries(),
                "-mnesia",
                "dir",
                "\"" + directory + "/spool\"",
                "-s",
                "ejabberd");
        erlang.environment()
                .putAll(Map.of(
                        "EJABBERD_CONFIG_PATH",
                        config.toString(),
                        "EJABBERD_LOG_PATH",
                        directory + "/ejabberd.log",
                        "HOME",
                        directory.toString()));
        server.start(erlang, 2);
        for (String user : USERS) {
            server.command(
                    "register",
                    "{\"user\":\"%s\",\"host\":\"%s\",\"password\":\"%s\"}".formatted(user, DOMAIN, password(user)));
        }
        String group = "{\"group\":\"team\",\"host\":\"" + DOMAIN + "\",";
        server.command("srg_create", group + "\"label\":\"Team\",\"description\":\"\",\"display\":\"team\"}");
        server.command("srg_user_add", group + "\"user\":\"alice\",\"grouphost\":\"" + DOMAIN + "\"}");
        return server;
    }

    private static String ejabberdLibraries() throws IOException {
        try (Stream<Path> paths = Files.walk(Path.of("/usr/lib"), 3)) {
            return paths.filter(path -> path.endsWith("ebin")
                            && path.getParent().getFileName().toString().startsWith("ejabberd-"))
                    .findFirst()
                    .orElseThrow()
                    .toString();
        }
    }

    private void start(ProcessBuilder builder, int ports) throws IOException {
        process.start(builder.directory(directory.toFile()), directory.resolve("console.log"));
        try {
            for (int i = 0; i < ports; i++) {
                process.awaitPort(new InetSocketAddress("127.0.0.1", port + i));
            }
        } catch (IOException failed) {
            close();
            throw new IOException(Files.readString(directory.resolve("console.log")), failed);
        }
    }

    RawClient login(String user) throws IOException {
        RawClient client = new RawClient(new Socket(), "127.0.0.1", new InetSocketAddress("127.0.0.1", port));
        client.login(DOMAIN, user, password(user));
        return client;
    }

    /** Runs a command of {@code ejabberdctl}. */
    void command(String name, String json) throws IOException, InterruptedException {
        Shell.run(
                "curl",
                "-sS",
                "--fail-with-body",
                "--noproxy",
                "*",
                "-d",
                json,
                "http://127.0.0.1:" + (port + 1) + "/api/" + name);
    }

    @Override
    public void close() throws IOException {
        process.stop();
    }
}
