package org.trestle.deploy.bench.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Collectors;
import org.trestle.deploy.bench.PeerSystem;
import org.trestle.deploy.bench.ServerProcess;

/** Runs Debian's ejabberd with its usual modules and without rate limits. */
public final class EjabberdServer extends PeerXmppServer {
    private static final int CLIENTS = 27222;
    private static final int COMPONENTS = 27223;
    private static final int HTTP = 27280;
    private static final int WEB = 27443;
    private static final int READY = 27224;
    private static final int DISTRIBUTION = 27369;

    private final int node;

    public EjabberdServer(Path directory, ServerSettings settings) {
        this(directory, settings, 0);
    }

    /** @param node the number of this node's address; a node above {@link EjabberdCluster#FIRST_NODE} joins that running node */
    EjabberdServer(Path directory, ServerSettings settings, int node) {
        super("ejabberd", new Ports(CLIENTS, COMPONENTS, WEB), directory, settings, settings.host(node));
        this.node = node;
    }

    @Override
    void configure(BenchmarkCertificate keys) throws IOException {
        Files.createDirectories(directory.resolve("spool"));
        Path both = Files.writeString(
                directory.resolve("bench.pem"), Files.readString(keys.certificate()) + Files.readString(keys.key()));
        Path config = directory.resolve("ejabberd.yml");
        Files.writeString(
                config,
                String.format(
                        Locale.ROOT,
                        """
                hosts: ["%1$s"]
                loglevel: warning
                certfiles: ["%2$s"]
                auth_password_format: scram
                api_permissions:
                  "all":
                    from: mod_http_api
                    who: all
                    what: "*"
                listen:
                  - { port: %3$d, ip: "%9$s", module: ejabberd_c2s, starttls: true, starttls_required: false,
                      max_stanza_size: 262144, backlog: 1024 }
                  - port: %4$d
                    ip: "%9$s"
                    module: ejabberd_service
                    global_routes: false
                    access: all
                    hosts:
                      "bridge1.%1$s": { password: "%5$s" }
                      "bridge2.%1$s": { password: "%5$s" }
                  - { port: %6$d, ip: "%9$s", module: ejabberd_http, request_handlers: { /api: mod_http_api } }
                  - { port: %7$d, ip: "%9$s", module: ejabberd_http, tls: true, backlog: 1024,
                      request_handlers: { /xmpp-websocket: ejabberd_http_ws } }
                shaper_rules: { max_user_sessions: 100000 }
                modules:
                  mod_adhoc: {}
                  mod_admin_extra: {}
                  mod_blocking: {}
                  mod_caps: {}
                  mod_carboncopy: {}
                  mod_client_state: {}
                  mod_disco: {}
                  mod_http_api: {}
                  mod_last: {}
                  mod_muc: { max_users: 1000, default_room_options: { max_users: 1000, mam: %10$b } }
                  mod_offline: {}
                  mod_ping: {}
                  mod_privacy: {}
                  mod_private: {}
                  mod_pubsub: { plugins: [flat, pep] }
                  mod_roster: { versioning: true }
                  mod_stream_mgmt: {}
                  mod_vcard: {}
                  mod_version: {}
                  %8$s
                """,
                        settings.domain(),
                        both,
                        CLIENTS,
                        COMPONENTS,
                        SECRET,
                        HTTP,
                        WEB,
                        settings.archives() == ServerSettings.Archives.OFF ? "" : "mod_mam: { default: always }",
                        host,
                        settings.archives() != ServerSettings.Archives.OFF));
    }

    @Override
    void launch() throws IOException {
        Path config = directory.resolve("ejabberd.yml");
        Path log = directory.resolve("log");
        // Bypass ejabberdctl, which switches the user and lowers the limit on open files.
        ProcessBuilder builder = PeerSystem.command(
                "env",
                "HOME=" + directory,
                "erl",
                "-noinput",
                "-name",
                "bench@" + host,
                "-setcookie",
                SECRET,
                // With a fixed port, the nodes need no port mapper, which would outlive the benchmark.
                "-start_epmd",
                "false",
                "-erl_epmd_port",
                Integer.toString(DISTRIBUTION),
                "-kernel",
                "inet_dist_use_interface",
                "{" + host.replace('.', ',') + "}",
                "-pa",
                libraries(),
                "-mnesia",
                "dir",
                "\"" + directory.resolve("spool") + "\"",
                "-ejabberd",
                "config",
                "\"" + config + "\"",
                "-s",
                "ejabberd",
                "-eval",
                (node <= EjabberdCluster.FIRST_NODE ? createAccounts() + createDepartments() : joinCluster())
                        + reportReadiness(),
                "+K",
                "true",
                "+P",
                "1000000");
        builder.environment().put("EJABBERD_CONFIG_PATH", config.toString());
        builder.environment()
                .put("EJABBERD_LOG_PATH", directory.resolve("ejabberd.log").toString());
        builder.environment().put("ERL_MAX_PORTS", "262144");
        process.start(builder, log);
        process.awaitPort(new InetSocketAddress(host, HTTP));
        process.awaitPort(clients());
        process.awaitPort(components());
        process.awaitPort(new InetSocketAddress(host, READY));
    }

    /**
     * Returns an Erlang expression that creates all accounts. It writes the same SCRAM keys directly into the database
     * for each account, which is much faster than registering them.
     */
    private String createAccounts() {
        String names =
                settings.accounts().stream().map(name -> "<<\"" + name + "\">>").collect(Collectors.joining(","));
        return String.format(Locale.ROOT, """
                Host = <<"%s">>, Keys = ejabberd_auth:password_to_scram(Host, <<"%s">>),
                [ok = mnesia:dirty_write({passwd, {User, Host, sha}, Keys}) || User <- [%s]],
                """, settings.domain(), PASSWORD, names);
    }

    /** Returns an Erlang expression that stores the colleagues of each account as its roster. */
    private String createDepartments() {
        return settings.department() == 0
                ? ""
                : String.format(Locale.ROOT, """
                        User = fun(I) -> <<"u", (integer_to_binary(I))/binary>> end,
                        [ok = mnesia:dirty_write({roster, {User(I), Host, {User(J), Host, <<>>}}, {User(I), Host},
                            {User(J), Host, <<>>}, <<>>, both, false, none, [<<"Department">>], <<>>, []})
                          || I <- lists:seq(0, %1$d - 1), J <- lists:seq(I - I rem %2$d, I - I rem %2$d + %2$d - 1), I /= J],
                        """, settings.users(), settings.department());
    }

    /** Returns the Erlang expression behind {@code ejabberdctl join_cluster}, which replicates the Mnesia tables here. */
    private String joinCluster() {
        return "ok = ejabberd_cluster:join('bench@" + settings.host(EjabberdCluster.FIRST_NODE) + "'),\n";
    }

    /** Returns an Erlang expression that opens a TCP port, which tells the benchmark that the server is ready. */
    private String reportReadiness() {
        return "spawn(fun() -> {ok, _} = gen_tcp:listen(" + READY + ", [{ip, {" + host.replace('.', ',')
                + "}}, {reuseaddr, true}]), timer:sleep(infinity) end).";
    }

    private static String libraries() throws IOException {
        return ServerProcess.run(PeerSystem.command("sh", "-c", "ls -d /usr/lib/*/ejabberd-*/ebin"), "")
                .strip();
    }
}
