package org.trestle.deploy.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.deploy.support.Shell;

/** Checks the arguments that the {@code trestle} launcher passes to Java, using a stub that prints them. */
final class LauncherArgumentsTest {
    @TempDir
    Path home;

    private final Map<String, String> environment = new HashMap<>();
    private String program = "trestle";

    @BeforeEach
    void programs() throws IOException {
        Files.createDirectories(home.resolve("java/bin"));
        Files.writeString(home.resolve("java/release"), "JAVA_VERSION=\"25.0.1\"\n");
        executable(home.resolve("java/bin/java"), "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
        Files.createDirectories(home.resolve("bin"));
        executable(home.resolve("bin/trestle"), Files.readString(Path.of("src/dist/bin/program")));
    }

    private static void executable(Path file, String text) throws IOException {
        Files.writeString(file, text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    private List<String> javaArguments(String... words) throws Exception {
        List<String> command =
                new ArrayList<>(List.of(home.resolve("bin").resolve(program).toString()));
        command.addAll(List.of(words));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("JAVA_HOME", home.resolve("java").toString());
        builder.environment().putAll(environment);
        Process process = builder.start();
        List<String> received = new String(process.getInputStream().readAllBytes(), UTF_8)
                .lines()
                .toList();
        assertEquals(0, process.waitFor(), received::toString);
        return received;
    }

    /** Returns the simple name of the main class and its arguments. */
    private String runs(String... words) throws Exception {
        List<String> received = javaArguments(words);
        int main = received.indexOf(received.stream()
                .filter(each -> each.startsWith("org.trestle."))
                .findFirst()
                .orElseThrow());
        return String.join("|", received.subList(main, received.size())).replaceFirst("^.*?(?=[A-Z])", "");
    }

    @Test
    void optionsMayPrecedeTheCommand() throws Exception {
        assertEquals("ProbeMain|outside|example.com", runs("probe", "outside", "example.com"));
        assertEquals("DoctorMain|--node|/a b", runs("doctor", "--node", "/a b"));
        assertEquals("DoctorMain|--node|/a b", runs("--node", "/a b", "doctor"));
        assertEquals("DoctorMain|--json|--config=x", runs("--config=x", "doctor", "--json"));
        assertEquals("Main|--config|x|--node|y", runs("--config", "x", "--node", "y", "run"));
        assertEquals("BackupMain|check|a.bak|--node|x", runs("--node", "x", "backup", "check", "a.bak"));
        assertEquals("ConfigMain|check|--config|x", runs("--config", "x", "config", "check"));
        assertEquals("TurnMain|--config|x", runs("--config", "x", "turn"));
        assertEquals("RestartMain|restart|--node|x", runs("--node", "x", "node", "restart"));
    }

    /** Uses the real Java, which would choose the serial collector on one processor, and refuses contradictory options. */
    @ParameterizedTest
    @CsvSource({
        "TRESTLE_JAVA_OPTS, -XX:+UseStringDeduplication -XX:MaxGCPauseMillis=100, G1",
        "TRESTLE_JAVA_OPTS, -XX:+UseContainerSupport -XX:+DisableExplicitGC, G1",
        "TRESTLE_JAVA_OPTS, -XX:+UseGCOverheadLimit, G1",
        "TRESTLE_JAVA_OPTS, -XX:MinHeapFreeRatio=40, G1",
        "TRESTLE_JAVA_OPTS, -XX:MaxHeapFreeRatio=10, G1",
        "TRESTLE_JAVA_OPTS, -Xminf0.4, G1",
        "TRESTLE_JAVA_OPTS, -XX:MinHeapSize=128m, G1",
        "TRESTLE_JAVA_OPTS, -XX:+UseParallelGC, Parallel",
        "JDK_JAVA_OPTIONS, \"-XX:+UseParallelGC\", Parallel",
        "JAVA_TOOL_OPTIONS, -XX:+UseSerialGC, Serial",
        "_JAVA_OPTIONS, -XX:+UseParallelGC, Parallel"
    })
    @Tag("slow")
    @Tag("selection")
    void aNodeKeepsItsCollectorUnlessTheOperatorSelectsAnother(String variable, String options, String collector)
            throws Exception {
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        environment.put(variable, options);
        environment.merge("TRESTLE_JAVA_OPTS", " -XX:ActiveProcessorCount=1 -Xlog:gc -version", String::concat);
        List<String> output = javaArguments("run");
        assertTrue(output.stream().anyMatch(line -> line.endsWith("Using " + collector)), output::toString);
    }

    @ParameterizedTest
    @CsvSource({"AOTCache, node.aot", "SharedArchiveFile, classes.jsa"})
    void aNodeUsesOnlyACacheThatItsJavaAndLibrariesHaveCreated(String option, String file) throws Exception {
        Path lib = Files.createDirectories(home.toRealPath().resolve("lib"));
        String cache = "-XX:" + option + "=" + Files.createFile(lib.resolve(file));
        String compactHeaders = "-XX:+UseCompactObjectHeaders";
        Files.writeString(lib.resolve("core.jar"), "classes");
        Files.writeString(lib.resolve("prepare"), "echo \"$3\" >\"$1/lib/" + file + ".origin\"");
        Files.writeString(home.resolve("java/release"), "JAVA_VERSION=\"25.0.3\"\n");
        assertFalse(javaArguments("run").contains(cache));

        javaArguments("prepare");
        assertTrue(javaArguments("run").containsAll(List.of(cache, compactHeaders)));
        assertTrue(
                javaArguments("run").containsAll(List.of("-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching")),
                "cached machine code may not run on this processor");
        assertEquals(
                List.of(),
                javaArguments("run").stream()
                        .filter(argument -> argument.startsWith("-XX:Tier"))
                        .toList(),
                "postponing the optimizing compiler makes a running node slower");

        Files.writeString(lib.resolve("core.jar"), "changed");
        assertFalse(javaArguments("run").contains(cache));
        assertTrue(javaArguments("run").get(0).contains("trestle prepare"));
    }

    @Test
    void anOlderJavaIsRefusedWithTheRemedy() throws Exception {
        Files.writeString(home.resolve("java/release"), "JAVA_VERSION=\"21.0.8\"\n");
        Shell.Result refused = Shell.tryRun(
                "env",
                "JAVA_HOME=" + home.resolve("java"),
                home.resolve("bin/trestle").toString(),
                "run");
        assertEquals(1, refused.exit(), refused.text());
        assertTrue(
                refused.text().matches("(?s).*needs Java 25 or newer.* is 21.0.8.*Install a newer one.*"),
                refused.text());
    }

    /** Java ignores a cache after each of these changes, without a message. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "echo JAVA_RUNTIME_VERSION=25.0.1+2 >>java/release",
                "touch -d 2001-01-01 java/lib/server/libjvm.so",
                "touch java/lib/server/classes.jsa",
                "touch -d 2001-01-01 lib/core.jar"
            })
    void anotherBuildOfTheSameVersionNeedsANewCache(String change) throws Exception {
        Shell.run("env", "-C", home.toString(), "sh", "-ec", """
                mkdir -p lib java/lib/server
                touch lib/core.jar lib/classes.jsa java/lib/server/libjvm.so
                echo 'echo "$3" >"$1/lib/classes.jsa.origin"' >lib/prepare""");
        javaArguments("prepare");
        assertFalse(javaArguments("run").get(0).contains("trestle prepare"));

        Shell.run("env", "-C", home.toString(), "sh", "-ec", change);

        assertTrue(javaArguments("run").get(0).contains("trestle prepare"));
    }

    @ParameterizedTest
    @CsvSource({
        "TRESTLE_JAVA_OPTS, '', true",
        "TRESTLE_JAVA_OPTS, -XX:+UseG1GC -Dplace=/srv/MaxRAM-Xmx, true",
        "TRESTLE_JAVA_OPTS, -Xmx8g, false",
        "JDK_JAVA_OPTIONS, -XX:MaxRAMPercentage=40, false",
        "JAVA_TOOL_OPTIONS, -XX:+UseShenandoahGC, false"
    })
    void aHeapWithTheDefaultMaximumGrowsInSmallSteps(String variable, String options, boolean hasSmallSteps)
            throws Exception {
        environment.put(variable, options);
        assertEquals(
                hasSmallSteps,
                javaArguments("run").stream().anyMatch(each -> each.startsWith("-XX:G1ExpandByPercentOfAvailable=")));
    }

    @ParameterizedTest
    @CsvSource({"25.0.3, allow", "26, deny", "28-ea, deny"})
    void eachJavaGetsTheOptionsThatPreventItsWarnings(String version, String unsafe) throws Exception {
        Files.writeString(home.resolve("java/release"), "JAVA_VERSION=\"" + version + "\"\n");
        List<String> arguments = javaArguments("run");
        assertEquals(
                List.of("--sun-misc-unsafe-memory-access=" + unsafe),
                arguments.stream().filter(each -> each.startsWith("--sun-misc")).toList());
        assertEquals(unsafe.equals("deny"), arguments.contains("--enable-final-field-mutation=ALL-UNNAMED"));
    }

    @ParameterizedTest
    @CsvSource({"Debian, true", "Eclipse Adoptium, true", "Oracle Corporation, false"})
    void onlyOraclesJavaChecksTheSignatureOfBouncyCastle(String vendor, boolean usesBootClassPath) throws Exception {
        Files.writeString(home.resolve("java/release"), "IMPLEMENTOR=\"" + vendor + "\"\nJAVA_VERSION=\"25.0.3\"\n");
        // The container image has hardly any programs.
        Path tools = Files.createDirectory(home.resolve("tools"));
        Files.createSymbolicLink(tools.resolve("cat"), Path.of("/bin/cat"));
        environment.put("PATH", tools.toString());
        List<String> arguments = javaArguments("run");
        assertFalse(arguments.stream().anyMatch(each -> each.contains("not found")), arguments::toString);
        assertEquals(usesBootClassPath, arguments.stream().anyMatch(each -> each.startsWith("-Xbootclasspath")));
        assertFalse(arguments.contains(""), "Java would take an empty argument for the main class");
    }

    @ParameterizedTest
    @CsvSource({"connector, 0, true", "connector, 2, true", "bridge, 2, true", "run, 0, true", "run, 2, false"})
    void programsAreStartedWithoutAFileOfJavaUnlessANodeMayLackTheMemory(
            String service, String overcommit, boolean forks) throws Exception {
        Path mode = Files.writeString(home.resolve("overcommit"), overcommit + "\n");
        Path launcher = home.resolve("bin/trestle");
        executable(launcher, Files.readString(launcher).replace("/proc/sys/vm/overcommit_memory", mode.toString()));
        Path lib = Files.createDirectory(home.resolve("lib"));
        Files.writeString(lib.resolve("call-bridge.libraries"), "./netty.jar");
        Files.writeString(lib.resolve("connector.libraries"), "./netty.jar");

        assertEquals(
                forks, javaArguments(service, "--config", "x").contains("-Djdk.lang.Process.launchMechanism=FORK"));
    }

    @Test
    void theProgramsWithoutANodeRunUnderBothNames() throws Exception {
        program = "xmpp";
        executable(home.resolve("bin/xmpp"), Files.readString(home.resolve("bin/trestle")));
        assertEquals("ConfigMain|check|--config|x", runs("--config", "x", "config", "check"));
        assertEquals("BackupMain|check|a.bak", runs("backup", "check", "a.bak"));
        assertEquals("Main|--node|x", runs("run", "--node", "x"));
        assertEquals("RestartMain|restart", runs("node", "restart"));
        assertEquals("ConsoleClient|trestle|version", runs("version"));
        assertEquals("ConsoleClient|xmpp|user|del|backup", runs("user", "del", "backup"));
    }

    @Test
    void otherCommandsGoToTheConsole() throws Exception {
        assertEquals("ConsoleClient|trestle|--node|x|turn|refusals", runs("--node", "x", "turn", "refusals"));
        assertEquals("ConsoleClient|trestle|--node|x|xmpp|doctor", runs("--node", "x", "xmpp", "doctor"));
        assertEquals("ConsoleClient|trestle|--node", runs("--node"));
        assertEquals("ConsoleClient|trestle|--version", runs("--version"));
        assertEquals("ConsoleClient|trestle", runs());
    }
}
