package org.trestle.deploy.repository;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.support.Shell;

/** Runs {@code .ci/test} and {@code .ci/require-tests} in a small checkout, with a stub that prints Maven's arguments. */
@Tag("slow")
@Tag("selection")
final class TestSelectionTest {
    private static final String REPORT = "server/core/target/surefire-reports/TEST-org.trestle.route.RouterTest.xml";

    @TempDir
    private Path checkout;

    @BeforeEach
    void createCheckout() throws IOException {
        Files.createDirectory(checkout.resolve(".ci"));
        for (String script : List.of(".ci/test", ".ci/require-tests", ".ci/failed-output")) {
            Files.copy(Path.of("..", script), checkout.resolve(script), StandardCopyOption.COPY_ATTRIBUTES);
        }
        write("pom.xml", """
                <module>server/core</module>
                <module>server/edge</module>
                <module>server</module>
                <module>deploy</module>
                <module>deploy/system-tests</module>
                """);
        addTests("server/core", "route/RouterTest", "route/Fixture", "route/RulesTest");
        addTests("server/edge", "edge/TunnelTest");
        addTests("server", "feature/push/PushTest", "feature/push/web/RulesTest", "feature/jitsi/LobbyTest");
        addTests("deploy/system-tests", "deploy/edge/EdgeIT", "deploy/jitsi/FilesTest", "deploy/jitsi/NestedIT");
        write("deploy/system-tests/pom.xml", "<exclude>**/NestedIT.java</exclude>");
        write("deploy/system-tests/src/test/java/org/trestle/deploy/soak/SoakIT.java", "@Tag(\"extended\")");
        write("deploy/system-tests/src/test/java/org/trestle/deploy/install/PackageIT.java", "@Tag(\"release\")");
        stubMaven("");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            RouterTest           | server/core -am test -Dtest=route/RouterTest
            route.RulesTest      | server/core -am test -Dtest=route/RulesTest
            RouterTest#a*        | server/core -am test -Dtest=route/RouterTest#a* -Dit.excludedGroups=none
            core                 | server/core -am test -Dtest=route/RouterTest,route/RulesTest
            edge                 | server/edge -am test -Dtest=edge/TunnelTest
            server/edge/         | server/edge -am test -Dtest=edge/TunnelTest
            feature.push         | server -am test -Dtest=feature/push/PushTest,feature/push/web/RulesTest
            push                 | server -am test -Dtest=feature/push/PushTest,feature/push/web/RulesTest
            org.trestle.edge     | server/edge -am test -Dtest=edge/TunnelTest
            deploy.jitsi         | deploy/system-tests -am verify -Dtest=deploy/jitsi/FilesTest
            NestedIT             | deploy/system-tests -am verify -Dit.test=deploy/jitsi/NestedIT
            SoakIT               | deploy/system-tests -am verify -Dit.test=deploy/soak/SoakIT -Dit.excludedGroups=none
            PackageIT            | deploy/system-tests -am verify -Dit.test=deploy/install/PackageIT -Prelease
            edge EdgeIT -Dseed=1 | server/edge,deploy/system-tests -am verify -Dtest=edge/TunnelTest -Dit.test=deploy/edge/EdgeIT -Dseed=1
            """)
    void namesSelectTheirClassesAndModules(String names, String arguments) throws Exception {
        String command = test(names).text().lines().findFirst().orElseThrow();

        assertEquals(
                "mvn -B -T1 -pl " + arguments, command.replaceAll("org/trestle/| -D(helm|keycloak).skip=true", ""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            MissingTest      | there is no test class "MissingTest"
            Fixture          | there is no test class "Fixture"
            RulesTest        | feature/push/web/RulesTest.java
            jitsi            | org.trestle.deploy.jitsi
            core feature.pus | no module or package "feature.pus"
            deploy           | the module deploy has no tests
            core#method      | "core" is not a class
            -Dseed=1         | usage:
            """)
    void anUnknownOrAmbiguousNameStartsNoBuild(String names, String message) throws Exception {
        Shell.Result result = test(names);

        assertEquals(2, result.exit());
        assertTrue(result.text().contains(message), result.text());
        assertFalse(result.text().contains("mvn -B"), result.text());
    }

    @Test
    void eachNamedClassMustRunATest() throws Exception {
        write(REPORT, "<testcase />");
        assertEquals(1, test("RouterTest").exit(), "the report is that of an earlier build");

        stubMaven("touch -d '1 second' " + REPORT);
        assertEquals(0, test("RouterTest").exit());
        Shell.Result result = test("RouterTest route.RulesTest#typo");
        assertEquals(1, result.exit());
        assertTrue(result.text().contains("no test matches \"RulesTest#typo\""), result.text());
    }

    @Test
    void aFailedBuildFailsTheScript() throws Exception {
        assertEquals(0, test("core").exit());
        stubMaven("exit 1");
        assertEquals(1, test("core").exit());
    }

    @Test
    void theModuleThatEndsLastFailsIfNoTestHasRunInThisBuild() throws Exception {
        Path report = write(REPORT, "<testcase />");
        Files.setLastModifiedTime(report, FileTime.fromMillis(5_000));

        assertEquals(List.of(0, 0), requireTestsInBoth("surefire", 4_900));
        assertEquals(List.of(0, 1), requireTestsInBoth("surefire", 5_100));
        assertEquals(List.of(0, 1), requireTestsInBoth("failsafe", 4_900));
        assertEquals(2, requireTests("surefire", 4_900, "/unknown/pom.xml"));

        write(REPORT, "<testsuite />");
        assertEquals(List.of(0, 1), requireTestsInBoth("surefire", 4_900));
    }

    /** Returns the exit statuses in a parallel build, in which the last module of the list ends first. */
    private List<Integer> requireTestsInBoth(String plugin, long startMillis) throws Exception {
        return List.of(
                requireTests(plugin, startMillis, "/last/pom.xml"),
                requireTests(plugin, startMillis, "/first/pom.xml"));
    }

    private int requireTests(String plugin, long startMillis, String pom) throws Exception {
        String script = checkout.resolve(".ci/require-tests").toString();
        String modules = "[first @ /first/pom.xml, last @ /last/pom.xml]";
        return Shell.tryRun(script, plugin, "-Dtest=RouterTest", "@" + startMillis, pom, modules)
                .exit();
    }

    private Shell.Result test(String names) throws Exception {
        List<String> command = new ArrayList<>(List.of("env", "PATH=" + checkout + ":" + System.getenv("PATH")));
        command.add(checkout.resolve(".ci/test").toString());
        command.addAll(List.of(names.split(" ")));
        return Shell.tryRun(command.toArray(String[]::new));
    }

    private void stubMaven(String command) throws IOException {
        assertTrue(write("mvn", "#!/bin/sh\necho mvn \"$@\"\n" + command + "\n")
                .toFile()
                .setExecutable(true));
    }

    private void addTests(String module, String... classes) throws IOException {
        write(module + "/pom.xml", "");
        for (String name : classes) {
            write(module + "/src/test/java/org/trestle/" + name + ".java", "");
        }
    }

    private Path write(String name, String text) throws IOException {
        Path file = checkout.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }
}
