package org.trestle.deploy.support;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Assumptions;

/** Checks for external programs that tests depend on. */
public final class Programs {
    /** The interpreter that sees Debian's packages, regardless of the path. */
    public static final String PYTHON = "/usr/bin/python3";

    private Programs() {}

    public static boolean has(String name) {
        String path = System.getenv("PATH");
        return path != null
                && Arrays.stream(path.split(File.pathSeparator))
                        .anyMatch(directory -> Files.isExecutable(Path.of(directory, name)));
    }

    /** Like {@link #need}, but with CI=true a missing program fails the test. */
    public static void needInCi(String name) {
        assertTrue(
                has(name) || !"true".equals(System.getenv("CI")), name + " is missing, although .ci/run installs it");
        need(name);
    }

    /** Skips the test, with the reason, if the system's Python cannot import the module. */
    public static void needPythonModule(String module) throws IOException, InterruptedException {
        Assumptions.assumeTrue(
                Files.isExecutable(Path.of(PYTHON))
                        && Shell.tryRun(PYTHON, "-c", "import " + module).exit() == 0,
                "skipped: " + module + " is not installed (Debian: python3-" + module + ")");
    }

    /** Runs a script of {@code src/test/sh} that downloads and builds something once, and returns the path that it prints last. */
    public static String built(String script) throws IOException, InterruptedException {
        return Shell.run("system-tests/src/test/sh/" + script)
                .lines()
                .reduce((earlier, later) -> later)
                .orElseThrow();
    }

    /** Skips the test, with the reason, if a program is missing. */
    public static void need(String... names) {
        for (String name : names) {
            Assumptions.assumeTrue(has(name), name + " is not on this machine (.ci/run installs it)");
        }
    }
}
