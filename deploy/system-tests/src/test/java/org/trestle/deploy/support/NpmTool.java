package org.trestle.deploy.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs the tools that npm has installed for the tests. */
public final class NpmTool {
    static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    public static final Path FOLDER = ROOT.resolve("deploy/system-tests/src/test/javascript");

    private NpmTool() {}

    /** Runs a tool that must succeed. Skips the test if the tool is not installed. */
    public static void run(String tool, String... arguments) throws Exception {
        Path program = FOLDER.resolve("node_modules/.bin").resolve(tool);
        assumeTrue(
                Files.isExecutable(program),
                "skipped: " + tool + " is not installed (npm ci in deploy/system-tests/src/test/javascript)");
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(List.of(arguments));
        run(new File("/dev/null"), command);
    }

    /** Runs a test script and returns its output. */
    public static String script(String name, File input) throws Exception {
        return run(input, List.of("node", FOLDER.resolve(name).toString()));
    }

    /** Runs test files with the test runner of Node.js. */
    public static void test(String... names) throws Exception {
        List<String> command = new ArrayList<>(List.of("node", "--test"));
        for (String name : names) {
            command.add(FOLDER.resolve(name).toString());
        }
        run(new File("/dev/null"), command);
    }

    private static String run(File input, List<String> command) throws Exception {
        Programs.need("node");
        Process process = new ProcessBuilder(command)
                .directory(ROOT.toFile())
                .redirectErrorStream(true)
                .redirectInput(input)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), () -> command + " says:\n" + output);
        return output;
    }
}
