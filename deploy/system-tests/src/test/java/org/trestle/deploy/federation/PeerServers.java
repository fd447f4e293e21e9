package org.trestle.deploy.federation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.deploy.federation.FederationCa.Kind;

/**
 * Starts Prosody and ejabberd. Each hosts one domain per kind of certificate, and one that has only direct TLS. Each domain has
 * the users {@link #USERS}. Prosody requires valid certificates, and ejabberd also accepts dialback alone. Both
 * apply the rate limits that Debian's configuration defines.
 */
final class PeerServers {
    static final List<String> PEERS = List.of("prosody", "ejabberd");
    static final List<String> USERS = List.of("bob", "carol", "dave");
    static final String PASSWORD = "correct-horse";
    static final int DIRECT_TLS_PORT = 5270;

    /** The port that ejabberd opens when its users exist. */
    private static final int READY_PORT = 5999;

    private final FederationHosts hosts;
    private final FederationCa ca;
    private final Path directory;

    PeerServers(FederationHosts hosts, FederationCa ca, Path directory) {
        this.hosts = hosts;
        this.ca = ca;
        this.directory = directory;
    }

    /** Returns a peer's domains with their certificates. They are not below {@code test}, which Prosody's resolver never looks up. */
    static Map<String, Kind> domains(String peer) {
        return new TreeMap<>(Map.of(
                peer + ".example", Kind.VALID,
                peer + "-direct.example", Kind.VALID,
                peer + "-serverauth.example", Kind.SERVER_AUTH,
                peer + "-expired.example", Kind.EXPIRED,
                peer + "-misnamed.example", Kind.MISNAMED));
    }

    void start() throws Exception {
        for (String peer : PEERS) {
            for (Map.Entry<String, Kind> domain : domains(peer).entrySet()) {
                ca.issue(domain.getKey(), domain.getValue());
            }
        }
        startEjabberd();
        startProsody();
    }

    void awaitReady() {
        hosts.awaitPort("prosody", 5222, true);
        hosts.awaitPort("ejabberd", READY_PORT, true);
    }

    void startProsody() throws IOException {
        Path home = directory.resolve("prosody");
        StringBuilder config = new StringBuilder("""
                run_as_root = true
                data_path = "%s"
                certificates = "%s"
                log = { %s = "*console" }
                modules_enabled = { "roster", "saslauth", "tls", "dialback", "disco", "pep", "ping", "smacks", "s2s_bidi", "limits" }
                limits = { c2s = { rate = "10kb/s" }, s2sin = { rate = "30kb/s" } }
                modules_disabled = { "posix" }
                authentication = "internal_plain"
                c2s_require_encryption = false
                allow_unencrypted_plain_auth = true
                s2s_secure_auth = true
                s2s_direct_tls_ports = { %d }
                ssl = { cafile = "%s" }
                s2s_direct_tls_ssl = { cafile = "%5$s", key = "%s", certificate = "%s" }
                """.formatted(
                        home,
                        ca.file().getParent(),
                        System.getProperty("trestle.keep") == null ? "info" : "debug",
                        DIRECT_TLS_PORT,
                        ca.file(),
                        ca.key("prosody-direct.example"),
                        ca.certificate("prosody-direct.example")));
        for (String domain : domains("prosody").keySet()) {
            Path accounts = Files.createDirectories(
                    home.resolve(domain.replace(".", "%2e").replace("-", "%2d")).resolve("accounts"));
            for (String user : USERS) {
                Files.writeString(
                        accounts.resolve(user + ".dat"), "return { [\"password\"] = \"" + PASSWORD + "\" };\n");
            }
            config.append("VirtualHost \"").append(domain).append("\"\n").append(prosodyTls(domain));
        }
        config.append("Component \"conference.prosody.example\" \"muc\"\nmuc_room_locking = false\n")
                .append(prosodyTls("prosody.example"));
        hosts.start(
                "prosody",
                List.of(
                        "prosody",
                        "-F",
                        "--config",
                        Files.writeString(home.resolve("prosody.cfg.lua"), config)
                                .toString()));
    }

    private String prosodyTls(String domain) {
        return "ssl = { cafile = \"%s\", key = \"%s\", certificate = \"%s\" }%n"
                .formatted(ca.file(), ca.key(domain), ca.certificate(domain));
    }

    private void startEjabberd() throws IOException {
        Path home = Files.createDirectories(directory.resolve("ejabberd"));
        Set<String> domains = domains("ejabberd").keySet();
        Path config = Files.writeString(home.resolve("ejabberd.yml"), """
                hosts: [%s]
                loglevel: info
                certfiles: [%s]
                ca_file: "%s"
                s2s_cafile: "%3$s"
                s2s_use_starttls: required
                s2s_max_retry_delay: 1
                acme: { auto: false }
                shaper: { normal: { rate: 3000, burst_size: 20000 }, fast: 200000 }
                shaper_rules: { c2s_shaper: normal, s2s_shaper: fast }
                listen:
                  - { port: 5222, module: ejabberd_c2s, shaper: c2s_shaper, max_stanza_size: 262144 }
                  - { port: 5269, module: ejabberd_s2s_in, shaper: s2s_shaper, max_stanza_size: 524288 }
                  - { port: %d, module: ejabberd_s2s_in, shaper: s2s_shaper, max_stanza_size: 524288, tls: true }
                modules:
                  mod_caps: {}
                  mod_disco: {}
                  mod_muc: {}
                  mod_ping: {}
                  mod_pubsub: { plugins: [flat, pep] }
                  mod_roster: {}
                  mod_s2s_dialback: {}
                """.formatted(
                quoted(domains.stream(), "\""),
                quoted(domains.stream().flatMap(domain -> Stream.of(ca.key(domain), ca.certificate(domain))), "\""),
                ca.file(),
                DIRECT_TLS_PORT));
        String register =
                """
                [ok = ejabberd_auth:try_register(list_to_binary(User), list_to_binary(Host), <<"%s">>) || User <- [%s], Host <- [%s]],
                spawn(fun() -> {ok, _} = gen_tcp:listen(%d, []), timer:sleep(infinity) end).
                """.formatted(PASSWORD, quoted(USERS.stream(), "\""), quoted(domains.stream(), "\""), READY_PORT);
        // ejabberdctl would switch the user and start a port mapper that outlives the test.
        hosts.start(
                "ejabberd",
                List.of(
                        "env",
                        "HOME=" + home,
                        "EJABBERD_CONFIG_PATH=" + config,
                        "EJABBERD_LOG_PATH=" + home.resolve("ejabberd.log"),
                        "erl",
                        "-noinput",
                        "+sbwt",
                        "none",
                        "-pa",
                        ejabberdLibraries(),
                        "-mnesia",
                        "dir",
                        "\"" + home.resolve("spool") + "\"",
                        "-s",
                        "ejabberd",
                        "-eval",
                        register));
    }

    private static String quoted(Stream<?> values, String quote) {
        return values.map(value -> quote + value + quote).collect(Collectors.joining(", "));
    }

    private static String ejabberdLibraries() throws IOException {
        try (Stream<Path> paths = Files.find(
                Path.of("/usr/lib"), 3, (path, attributes) -> path.toString().matches(".*/ejabberd-[0-9][^/]*/ebin"))) {
            return paths.findFirst()
                    .orElseThrow(() -> new IOException("ejabberd is not installed"))
                    .toString();
        }
    }
}
