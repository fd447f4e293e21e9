package org.trestle.deploy.accounts;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Ports;

/** Keycloak's own distribution on loopback, with a realm and a client that have the default settings, and a certificate for {@code localhost}. */
final class Keycloak implements AutoCloseable {
    static final String CLIENT = "trestle";
    static final String SECRET = "the-secret-of-the-client";

    private static final Path ARCHIVE = Path.of("target/keycloak.tar.gz").toAbsolutePath();
    private static final String PASSWORD = "password-at-the-provider";
    private static final Duration START_TIMEOUT = Duration.ofMinutes(8);

    private final Path directory;
    private final int port;
    private final Process process;

    /** Starts the server, and does not wait for it. */
    Keycloak(Path directory) throws Exception {
        assertTrue(Files.exists(ARCHIVE), "Maven has not fetched Keycloak; use -Psystem or -Dit.test=KeycloakIT");
        this.directory = directory;
        this.port = Ports.free(2, List.of("127.0.0.1"));
        run(List.of("tar", "-xzf", ARCHIVE.toString(), "--strip-components=1"));
        run(List.of(
                "openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout server.key -out server.crt"
                        .split(" ")));
        ProcessBuilder builder = new ProcessBuilder(
                        directory.resolve("bin/kc.sh").toString(),
                        "start-dev",
                        "--db=dev-mem",
                        "--http-host=127.0.0.1",
                        "--http-port=" + (port + 1),
                        "--https-port=" + port,
                        "--https-certificate-file=" + certificate(),
                        "--https-certificate-key-file=" + directory.resolve("server.key"))
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("keycloak.log").toFile());
        builder.environment()
                .putAll(Map.of(
                        "KC_BOOTSTRAP_ADMIN_USERNAME", "admin",
                        "KC_BOOTSTRAP_ADMIN_PASSWORD", PASSWORD,
                        "JAVA_OPTS_APPEND", "-XX:TieredStopAtLevel=1"));
        process = builder.start();
    }

    /** Waits for the server, and creates the realm with the client, two roles and people who have the role {@code chat}. */
    void createRealm(String redirectUri, List<String> people) throws Exception {
        Await.untilTrue(START_TIMEOUT, () -> "Keycloak listens", () -> {
            String log = assertDoesNotThrow(() -> Files.readString(directory.resolve("keycloak.log")));
            assertTrue(process.isAlive(), log);
            return log.contains("Listening on");
        });
        admin("POST", "", """
                {"realm":"staff", "enabled":true, "roles":{"realm":[{"name":"chat"}, {"name":"chat-admins"}]},
                  "clients":[{"clientId":"%s", "secret":"%s", "redirectUris":["%s"]}, {"clientId":"wiki", "redirectUris":["%s"]}]}
                """.formatted(CLIENT, SECRET, redirectUri, issuer()));
        for (String name : people) {
            admin("POST", "/staff/users", """
                    {"username":"%1$s", "enabled":true, "email":"%1$s@corp.example", "firstName":"%1$s", "lastName":"Test",
                      "credentials":[{"type":"password", "value":"%2$s"}]}
                    """.formatted(name, PASSWORD));
            setRole(name, "chat", true);
        }
    }

    void setRole(String name, String role, boolean assigned) throws Exception {
        admin(
                assigned ? "POST" : "DELETE",
                user(name) + "/role-mappings/realm",
                "[" + admin("GET", "/staff/roles/" + role, "") + "]");
    }

    void setEnabled(String name, boolean enabled) throws Exception {
        admin("PUT", user(name), "{\"enabled\":" + enabled + "}");
    }

    /** Enables or disables the key that signs refresh tokens. */
    void setHmacKeyEnabled(boolean enabled) throws Exception {
        String path =
                "/staff/components/" + field(admin("GET", "/staff/components?name=hmac-generated-hs512", ""), "id");
        admin(
                "PUT",
                path,
                admin("GET", path, "")
                        .replaceFirst("\"enabled\":\\[\"\\w+\"],|,\"enabled\":\\[\"\\w+\"]", "")
                        .replace("\"config\":{", "\"config\":{\"enabled\":[\"" + enabled + "\"],"));
    }

    /** Opens a URL that leads to the login form in a new browser of this person, and returns the last page followed by its URL. */
    String signIn(String name, String url) throws Exception {
        Files.deleteIfExists(directory.resolve(name + ".cookies"));
        return submitLogin(name, curl(name, url, "-L"));
    }

    /**
     * Starts a session at the provider in a new browser, through another application. A login for offline access alone leaves
     * none.
     */
    void startSession(String name) throws Exception {
        signIn(
                name,
                issuer() + "/protocol/openid-connect/auth?response_type=code&client_id=wiki&redirect_uri=" + issuer());
    }

    /** Fills in the login form of this page, and returns the last page followed by its URL. */
    String submitLogin(String name, String page) throws Exception {
        Matcher form = Pattern.compile("action=\"([^\"]+)\"").matcher(page);
        assertTrue(form.find(), page);
        return curl(
                name,
                form.group(1).replace("&amp;", "&"),
                "-L",
                "-w",
                "%{url_effective}",
                "-d",
                "username=" + name + "&password=" + PASSWORD);
    }

    /** Sends a request with the cookies of this person's browser, and returns the body. */
    String curl(String name, String url, String... options) throws Exception {
        List<String> command = new ArrayList<>(
                List.of("curl", "-sSk", "--noproxy", "*", "-b", name + ".cookies", "-c", name + ".cookies", url));
        command.addAll(List.of(options));
        return run(command);
    }

    String issuer() {
        return origin() + "/realms/staff";
    }

    Path certificate() {
        return directory.resolve("server.crt");
    }

    /** Returns the first text field with this name. */
    static String field(String json, String name) {
        Matcher value = Pattern.compile("\"" + name + "\":\"([^\"]*)\"").matcher(json);
        assertTrue(value.find(), json);
        return value.group(1);
    }

    private String origin() {
        return "https://localhost:" + port;
    }

    private String user(String name) throws Exception {
        return "/staff/users/" + field(admin("GET", "/staff/users?exact=true&username=" + name, ""), "id");
    }

    /** Logs in for each request, because an administrator's token lasts only a minute. */
    private String admin(String method, String path, String json) throws Exception {
        String token = field(
                curl(
                        "admin",
                        origin() + "/realms/master/protocol/openid-connect/token",
                        "-d",
                        "grant_type=password&client_id=admin-cli&username=admin&password=" + PASSWORD),
                "access_token");
        return curl(
                "admin",
                origin() + "/admin/realms" + path,
                "--fail-with-body",
                "--oauth2-bearer",
                token,
                "-X",
                method,
                "--json",
                json);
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

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().onExit().orTimeout(1, TimeUnit.MINUTES).join();
    }
}
