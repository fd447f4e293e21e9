package org.trestle.deploy.bench.server;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.trestle.base.crypto.Digests;
import org.trestle.deploy.bench.PeerSystem;

/** Runs Debian's Prosody with its usual modules. */
public final class ProsodyServer extends PeerXmppServer {
    private static final int CLIENTS = 26222;
    private static final int COMPONENTS = 26223;
    private static final int WEB = 26443;
    private static final int SCRAM_ITERATIONS = 10_000;

    public ProsodyServer(Path directory, ServerSettings settings) {
        super("Prosody", new Ports(CLIENTS, COMPONENTS, WEB), directory, settings);
    }

    @Override
    void configure(BenchmarkCertificate keys) throws IOException {
        // Write the accounts in Prosody's own format: one file per user, in the domain's directory.
        Path accounts = Files.createDirectories(
                directory.resolve("data/" + settings.domain().replace(".", "%2e") + "/accounts"));
        String credentials = credentials();
        for (String name : settings.accounts()) {
            Files.writeString(accounts.resolve(name + ".dat"), credentials);
        }
        Path rosters = Files.createDirectories(accounts.resolveSibling("roster"));

        for (int i = 0; settings.department() > 0 && i < settings.users(); i++) {
            String self = "u" + i + "@" + settings.domain();
            List<String> colleagues = settings.departmentOf(i).stream()
                    .filter(jid -> !jid.equals(self))
                    .toList();
            Files.writeString(rosters.resolve("u" + i + ".dat"), roster(colleagues));
        }
        Path config = directory.resolve("prosody.cfg.lua");
        Files.writeString(
                config,
                String.format(
                        Locale.ROOT,
                        """
                run_as_root = true
                data_path = "%1$s/data"
                pidfile = "%1$s/pid"
                log = { warn = "%1$s/prosody.log" }
                interfaces = { "%11$s" }
                c2s_ports = { %2$d }
                component_ports = { %3$d }
                component_interfaces = { "%11$s" }
                http_ports = { }
                https_ports = { %8$d }
                https_interfaces = { "%11$s" }
                https_ssl = { key = "%4$s"; certificate = "%5$s" }
                http_default_host = "%6$s"
                http_paths = { websocket = "/xmpp-websocket" }
                network_settings = { tcp_backlog = 1024 }
                modules_enabled = { "disco"; "roster"; "saslauth"; "tls"; "blocklist"; "carbons"; "limits"; "pep";
                  "private"; "smacks"; "vcard4"; "vcard_legacy"; "ping"; "register"; "time"; "uptime"; "version"; "websocket" }
                modules_disabled = { "limits"; "s2s" }
                c2s_require_encryption = false
                allow_unencrypted_plain_auth = false
                authentication = "internal_hashed"
                ssl = { key = "%4$s"; certificate = "%5$s" }
                VirtualHost "%6$s"
                  %10$s
                Component "bridge1.%6$s"
                  component_secret = "%7$s"
                Component "bridge2.%6$s"
                  component_secret = "%7$s"
                Component "%9$s" "muc"
                  muc_room_cache_size = 100000
                  modules_enabled = { %12$s }
                """,
                        directory,
                        CLIENTS,
                        COMPONENTS,
                        keys.key(),
                        keys.certificate(),
                        settings.domain(),
                        SECRET,
                        WEB,
                        ROOMS,
                        switch (settings.archives()) {
                            case OFF -> "";
                            case DEFAULT_STORE -> "modules_enabled = { 'mam' }";
                        },
                        settings.host(0),
                        settings.archives() == ServerSettings.Archives.OFF ? "" : "'muc_mam'"));
    }

    @Override
    void launch() throws IOException {
        String config = directory.resolve("prosody.cfg.lua").toString();
        process.start(PeerSystem.command("prosody", "-F", "--config", config), directory.resolve("log"));
        process.awaitPort(clients());
        process.awaitPort(components());
    }

    /** Returns an account with SCRAM-SHA-1 keys (RFC 5802), so that a login does not need a key derivation. */
    private static String credentials() throws IOException {
        String salt = "bench";
        try {
            byte[] salted = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA1")
                    .generateSecret(new PBEKeySpec(
                            PASSWORD.toCharArray(), salt.getBytes(StandardCharsets.US_ASCII), SCRAM_ITERATIONS, 160))
                    .getEncoded();
            Mac mac = Mac.getInstance("HmacSHA1");
            mac.init(new SecretKeySpec(salted, "HmacSHA1"));
            byte[] storedKey = Digests.sha1().digest(mac.doFinal("Client Key".getBytes(StandardCharsets.US_ASCII)));
            byte[] serverKey = mac.doFinal("Server Key".getBytes(StandardCharsets.US_ASCII));
            return String.format(
                    Locale.ROOT,
                    "return { salt = \"%s\"; iteration_count = %d; stored_key = \"%s\"; server_key = \"%s\"; };\n",
                    salt,
                    SCRAM_ITERATIONS,
                    HexFormat.of().formatHex(storedKey),
                    HexFormat.of().formatHex(serverKey));
        } catch (GeneralSecurityException missing) {
            throw new IOException(missing);
        }
    }

    private static String roster(List<String> contacts) {
        StringBuilder text = new StringBuilder("return {\n\t[false] = { [\"version\"] = 1; [\"pending\"] = {}; };\n");
        for (String contact : contacts) {
            text.append("\t[\"")
                    .append(contact)
                    .append("\"] = { [\"subscription\"] = \"both\"; [\"groups\"] = {[\"Department\"] = true;}; };\n");
        }
        return text.append("};\n").toString();
    }
}
