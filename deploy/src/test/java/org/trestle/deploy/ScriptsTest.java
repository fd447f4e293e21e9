package org.trestle.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Runs shellcheck on every shell script in the project. */
final class ScriptsTest {
    private static final Set<String> NOT_OURS = Set.of(".git", "target", "node_modules");

    @Test
    void passShellcheck() throws Exception {
        Programs.need("shellcheck");
        List<String> command = new ArrayList<>(List.of("shellcheck", "--external-sources"));
        for (Path script : scripts(Path.of("..").toRealPath())) {
            command.add(script.toString());
        }
        assertTrue(command.stream().anyMatch(name -> name.endsWith("deploy/quickstart")), command::toString);

        Process shellcheck =
                new ProcessBuilder(command).redirectErrorStream(true).start();

        String output = new String(shellcheck.getInputStream().readAllBytes(), UTF_8);
        assertEquals("", output);
        assertEquals(0, shellcheck.waitFor());
    }

    private static List<Path> scripts(Path root) throws IOException {
        List<Path> found = new ArrayList<>();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
                boolean ours = !NOT_OURS.contains(folder.getFileName().toString());
                return ours ? FileVisitResult.CONTINUE : FileVisitResult.SKIP_SUBTREE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                if (attributes.isRegularFile() && isShell(file)) {
                    found.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return found;
    }

    private static boolean isShell(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return new String(in.readNBytes(32), UTF_8)
                    .lines()
                    .limit(1)
                    .anyMatch(line -> line.matches("#!.*\\b(ba)?sh"));
        }
    }
}
