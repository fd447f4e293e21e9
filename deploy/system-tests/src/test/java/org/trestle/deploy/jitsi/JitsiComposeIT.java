package org.trestle.deploy.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/**
 * Runs the manual's commands for Jitsi's Docker images, and lets Docker Compose merge the files. No container runs. The files
 * in {@code jitsi-compose} model those of docker-jitsi-meet; {@code -Dtrestle.jitsi=DIR} selects a checkout of it instead.
 */
@Timeout(120)
@Tag("system")
final class JitsiComposeIT {
    private static final Path MANUAL = Path.of("../docs/how-to/jitsi.md");
    private static final Path JITSI =
            Path.of(System.getProperty("trestle.jitsi", "system-tests/src/test/resources/jitsi-compose"));
    private static final Set<String> ADD_ONS = Set.of("jibri", "jigasi", "transcriber");

    @TempDir
    Path directory;

    @BeforeEach
    void install() throws Exception {
        Programs.needInCi("docker-compose");
        copyJitsi();
        copy(NodeProcess.DISTRIBUTION.resolve("conf/examples"), "*jitsi*");
        Files.writeString(directory.resolve(".env"), """
                CONFIG=./config
                HTTP_PORT=8000
                HTTPS_PORT=443
                PUBLIC_URL=https://meet.example.com
                TRESTLE_IMAGE=trestle
                """);
        runBlockOfManual("jitsi-compose.yml");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "docker-compose",
                "docker-compose jibri",
                "docker-compose jigasi",
                "docker-compose transcriber",
                "docker-compose etherpad",
                "jigasi docker-compose",
                "docker-compose jigasi docker-compose.override",
                "docker-compose docker-compose.override jigasi",
                "docker-compose.override docker-compose transcriber",
                "docker-compose jitsi-compose jitsi-compose-jibri jibri",
                "docker-compose transcriber etherpad jibri jigasi"
            })
    void everyProgramUsesTheConnectorWhateverFilesTheCommandNames(String files) throws Exception {
        assertUsesTheConnector(files);
    }

    @Test
    void theStepCanBeRepeatedAndAnUpdateOfJitsiKeepsThePlainCommandSafe() throws Exception {
        runBlockOfManual("jitsi-compose.yml");
        assertUsesTheConnector("docker-compose jibri jigasi transcriber");

        copyJitsi();
        assertUsesTheConnector("");
        assertTrue(services("docker-compose jibri").hasPath("prosody"), "the manual warns of this");
        runBlockOfManual("jitsi-compose.yml");
        assertUsesTheConnector("docker-compose jibri");
    }

    /** The connector offers no anonymous login. */
    @Test
    void callersJoinThroughTheWebSite() throws Exception {
        String pattern = "jigasi.environment.BOSH_URL_PATTERN";
        assertEquals(
                "https://meet.example.com/http-bind?room={roomName}",
                services("docker-compose jigasi").getString(pattern));

        run("echo BOSH_URL_PATTERN=http://web:8000/http-bind >>.env");
        assertEquals(
                "http://web:8000/http-bind", services("docker-compose jigasi").getString(pattern));
    }

    @Test
    void thePingOptionIsAddedToTheOperatorsOwnOptions() throws Exception {
        Path custom = Files.createDirectories(directory.resolve(".jitsi-meet-cfg/web"))
                .resolve("custom-config.js");
        Files.writeString(custom, "config.own = true; // This line has no end.");
        runBlockOfManual("custom-config.js");
        assertEquals(
                List.of(
                        "config.own = true; // This line has no end.",
                        "config.xmppPing = {interval: 3000, timeout: 2000};"),
                Files.readAllLines(custom));
    }

    private void assertUsesTheConnector(String files) throws Exception {
        Config services = services(files);
        assertFalse(services.hasPath("prosody"), "Prosody runs");
        assertEquals("trestle", services.getString("connector.image"));
        assertEquals("http://127.0.0.1:5280", services.getString("web.environment.XMPP_BOSH_URL_BASE"));
        List<String> programs = new ArrayList<>(List.of("jicofo", "jvb"));
        List.of(files.split(" ")).stream().filter(ADD_ONS::contains).forEach(programs::add);
        for (String program : programs) {
            Config environment = services.getConfig(program + ".environment");
            assertEquals("connector", environment.getString("XMPP_SERVER"), program);
            assertEquals("5322", environment.getString("XMPP_PORT"), program);
        }
    }

    /** @param files the names of the files for {@code -f}, without their extension */
    private Config services(String files) throws Exception {
        run("docker-compose " + files.replaceAll("\\S+", "-f $0.yml") + " config --format json >merged.json");
        return ConfigFactory.parseFile(directory.resolve("merged.json").toFile())
                .getConfig("services");
    }

    private void runBlockOfManual(String word) throws Exception {
        run(Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(Files.readString(MANUAL))
                .results()
                .map(block -> block.group(1))
                .filter(block -> block.contains(word))
                .findFirst()
                .orElseThrow());
    }

    private void copyJitsi() throws IOException, InterruptedException {
        copy(JITSI, "*.yml");
    }

    private void copy(Path source, String glob) throws IOException, InterruptedException {
        run("cp '" + source.toAbsolutePath() + "'/" + glob + " .");
    }

    private void run(String script) throws IOException, InterruptedException {
        Shell.run("env", "-C", directory.toString(), "HOME=" + directory, "sh", "-ec", script);
    }
}
