package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.testing.Repository;

/**
 * Follows the how-to pages on one real cluster, and compares the output with the {@link RecordedExample}s of the manual.
 * With {@code -Dtrestle.golden=write}, it first writes the output to the pages.
 */
@Timeout(900)
@Tag("system")
@Tag("alone") // The doctor would report a busy host.
final class ManualExamplesIT {
    private static final Path SCRIPT =
            Repository.file("deploy/system-tests/src/test/sh/manual-examples").toAbsolutePath();
    private static final Pattern STEP = Pattern.compile("(?m)^step_\\w+");

    @TempDir
    private Path scratch;

    @Test
    void thePagesShowWhatTheProgramsPrint() throws IOException, InterruptedException {
        Map<String, String> outputs = runScript();
        Set<String> shown = new TreeSet<>();
        List<Executable> checks = new ArrayList<>();
        for (Path page : Repository.files()) {
            if (!page.toString().endsWith(".md") || page.toString().contains("docs/tutorials/")) {
                continue; // TutorialsIT records the examples of the tutorials.
            }

            for (RecordedExample example : RecordedExample.findAll(Files.readString(page))) {
                if (!RecordedExample.OF_DEPLOYMENTS.contains(example.name())) {
                    shown.add(example.name());
                    checks.add(() ->
                            new RecordedExample(example.name(), outputs.getOrDefault(example.name(), "")).verify(page));
                }
            }
        }
        assertEquals(outputs.keySet(), shown, "the pages show exactly the examples that the script records");
        assertAll(checks);
    }

    /** Returns the output of each example, by its name. */
    private Map<String, String> runScript() throws IOException, InterruptedException {
        Programs.need("curl", "ip", "nsd", "openssl", "unshare");
        Programs.needPythonModule("slixmpp");
        assumeTrue(Shell.tryRun("unshare", "--net", "--mount", "true").exit() == 0, "skipped: namespaces need root");
        try (TutorialShell shell = new TutorialShell(scratch, "unshare", "--net", "--mount", "--uts")) {
            shell.run(
                    "set -o errtrace; PATH='%s/bin':$PATH; source '%s'\n".formatted(NodeProcess.DISTRIBUTION, SCRIPT));
            for (var step : STEP.matcher(Files.readString(SCRIPT)).results().toList()) {
                shell.run(step.group() + "\n");
            }
        }
        Map<String, String> outputs = new TreeMap<>();
        try (Stream<Path> files = Files.list(scratch.resolve("recorded"))) {
            for (Path file : files.toList()) {
                outputs.put(file.getFileName().toString(), Files.readString(file));
            }
        }
        outputs.forEach((name, output) -> System.out.println("recorded " + name + ":\n" + output));
        return outputs;
    }
}
