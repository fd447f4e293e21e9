package org.trestle.deploy.accounts;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Ports;

/**
 * Debian's OpenID provider on loopback, with its data in a temporary directory and a certificate for {@code localhost}. That
 * name makes it another site than the nodes, so that the browser applies its rules for cross-site cookies.
 */
public final class Glewlwyd implements AutoCloseable {
    public static final String CLIENT = "trestle";
    public static final String SECRET = "the-secret-of-the-client";
    static final String PASSWORD = "password-at-the-provider";

    private static final String SCOPES = "[\"openid\",\"offline_access\"]";

    private final Path directory;
    private final int port;
    private final Process process;

    public Glewlwyd(Path directory) throws Exception {
        this.directory = directory;
        this.port = Ports.free(1, List.of("127.0.0.1"));
        run(
                "openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout server.key -out server.crt");
        run("openssl pkey -in server.key -pubout -out server.pub");
        run(
                List.of(
                        "sqlite3",
                        "glewlwyd.db",
                        "PRAGMA synchronous=OFF",
                        ".read /usr/share/dbconfig-common/data/glewlwyd/install/sqlite3",
                        "UPDATE g_user_module_instance SET gumi_parameters = json_set(gumi_parameters, '$.\"data-format\".groups',"
                                + " json('{\"multiple\":true,\"read\":true,\"write\":true}'), '$.\"pbkdf2-iterations\"', 1000)",
                        "UPDATE g_client_module_instance SET gcmi_parameters = json_set(gcmi_parameters, '$.\"pbkdf2-iterations\"', 1000)"));
        // The package links its pages to files elsewhere, which the server refuses to follow.
        run("cp -rL /usr/share/glewlwyd/webapp webapp");
        run("rm -r webapp/config.json");
        run("cp /usr/share/glewlwyd/templates/config.json webapp/");
        Files.writeString(directory.resolve("glewlwyd.conf"), """
                port=%d
                bind_address="127.0.0.1"
                external_url="%s"
                login_url="login.html"
                api_prefix="api"
                static_files_path="%s/webapp/"
                static_files_mime_types=({extension=".html" mime_type="text/html"}, {extension=".css" mime_type="text/css"},
                  {extension=".js" mime_type="application/javascript"}, {extension=".json" mime_type="application/json"})
                log_mode="console"
                log_level="INFO"
                cookie_secure=1
                admin_scope="g_admin"
                profile_scope="g_profile"
                user_module_path="/usr/lib/glewlwyd/user"
                client_module_path="/usr/lib/glewlwyd/client"
                user_auth_scheme_module_path="/usr/lib/glewlwyd/scheme"
                plugin_module_path="/usr/lib/glewlwyd/plugin"
                use_secure_connection=true
                secure_connection_key_file="server.key"
                secure_connection_pem_file="server.crt"
                hash_algorithm="SHA512"
                database={type="sqlite3" path="glewlwyd.db"}
                """.formatted(port, origin(), directory.toRealPath()));
        Path log = directory.resolve("glewlwyd.log");
        process = new ProcessBuilder("glewlwyd", "--config-file=glewlwyd.conf")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Await.untilTrue(Await.TIMEOUT, () -> "glewlwyd listens", () -> {
            assertTrue(process.isAlive(), () -> assertDoesNotThrow(() -> Files.readString(log)));
            try (Socket socket = new Socket("127.0.0.1", port)) {
                return socket.isConnected();
            } catch (IOException notYet) {
                return false;
            }
        });
    }

    /** Enables OpenID Connect with the claim {@code groups}, and registers the client. */
    public void register(String redirectUri) throws Exception {
        call("admin", "POST", "auth/", "{\"username\":\"admin\",\"password\":\"password\"}");
        call(
                "admin",
                "POST",
                "scope/",
                "{\"name\":\"offline_access\",\"display_name\":\"Offline access\",\"password_required\":true}");
        call("admin", "POST", "mod/plugin/", """
                {"module":"oidc", "name":"oidc", "display_name":"OpenID Connect", "parameters":{
                  "iss":"%s", "jwt-type":"rsa", "jwt-key-size":"256", "key":"%s", "cert":"%s", "jwks-show":true,
                  "code-duration":600, "access-token-duration":3600, "refresh-token-duration":1209600, "refresh-token-rolling":true,
                  "refresh-token-one-use":"always", "auth-type-code-enabled":true, "auth-type-refresh-enabled":true,
                  "pkce-allowed":true, "pkce-required":true, "subject-type":"public", "allowed-scope":%s,
                  "claims":[{"name":"preferred_username", "user-property":"username", "type":"string", "mandatory":true},
                    {"name":"groups", "user-property":"groups", "type":"string", "mandatory":true}]}}
                """.formatted(issuer(), pem("server.key"), pem("server.pub"), SCOPES));
        call("admin", "POST", "client/", """
                {"client_id":"%s", "name":"Trestle", "confidential":true, "password":"%s", "redirect_uri":["%s"], "scope":[],
                  "authorization_type":["code","refresh_token"], "token_endpoint_auth_method":["client_secret_basic"]}
                """.formatted(CLIENT, SECRET, redirectUri));
    }

    /** Adds a person who has already consented to the client's scopes. */
    public void addUser(String name, String group) throws Exception {
        call("admin", "POST", "user/", user(name, group));
        logIn(name);
        call(name, "PUT", "auth/grant/" + CLIENT, "{\"scope\":\"openid offline_access\"}");
    }

    void logIn(String name) throws Exception {
        call(name, "POST", "auth/", "{\"username\":\"" + name + "\",\"password\":\"" + PASSWORD + "\"}");
    }

    void setGroup(String name, String group) throws Exception {
        call("admin", "PUT", "user/" + name, user(name, group));
    }

    void deleteUser(String name) throws Exception {
        call("admin", "DELETE", "user/" + name, "{}");
    }

    /** Requests a page with the cookies of this person's browser, and returns the URL to which it redirects. */
    public String follow(String name, String url, String... options) throws Exception {
        return curl(
                name,
                url,
                Stream.concat(Stream.of("-o", "/dev/null", "-w", "%{redirect_url}"), Stream.of(options))
                        .toArray(String[]::new));
    }

    /** Sends a request with the cookies of this person's browser, and returns the body. */
    public String curl(String name, String url, String... options) throws Exception {
        List<String> command = new ArrayList<>(
                List.of("curl", "-sSk", "--noproxy", "*", "-b", name + ".cookies", "-c", name + ".cookies", url));
        command.addAll(List.of(options));
        return run(command);
    }

    public String issuer() {
        return origin() + "/api/oidc";
    }

    public Path certificate() {
        return directory.resolve("server.crt");
    }

    private String origin() {
        return "https://localhost:" + port;
    }

    private static String user(String name, String group) {
        return "{\"username\":\"%s\",\"password\":\"%s\",\"enabled\":true,\"scope\":%s,\"groups\":[\"%s\"]}"
                .formatted(name, PASSWORD, SCOPES, group);
    }

    private String pem(String file) throws IOException {
        return Files.readString(directory.resolve(file)).replace("\n", "\\n");
    }

    private void call(String name, String method, String path, String json) throws Exception {
        curl(name, origin() + "/api/" + path, "--fail-with-body", "-X", method, "--json", json);
    }

    private void run(String command) throws Exception {
        run(List.of(command.split(" ")));
    }

    private String run(List<String> command) throws Exception {
        Process program = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        program.getOutputStream().close();
        String output = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, program.waitFor(), () -> command + ": " + output);
        return output;
    }

    void stop() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
