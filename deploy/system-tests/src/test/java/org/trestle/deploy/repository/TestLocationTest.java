package org.trestle.deploy.repository;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.testing.Repository;

/** Maven silently ignores an integration test in a module that does not use the Failsafe plugin. */
final class TestLocationTest {
    @Test
    void everyIntegrationTestIsInAModuleThatRunsIt() throws IOException {
        List<Path> ignored = new ArrayList<>(Repository.javaFiles("src/test"));
        ignored.removeIf(file -> !file.toString().endsWith("IT.java"));
        for (Path module : Repository.modules()) {
            if (Files.readString(module.resolve("pom.xml")).contains("maven-failsafe-plugin")) {
                ignored.removeIf(file -> file.startsWith(module.resolve("src")));
            }
        }
        assertEquals(List.of(), ignored, "move these tests to deploy/system-tests");
    }
}
