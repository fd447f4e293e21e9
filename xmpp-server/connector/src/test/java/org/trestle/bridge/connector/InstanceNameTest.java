package org.trestle.bridge.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.protocol.connector.LeaseRequest;

final class InstanceNameTest {
    @TempDir
    Path directory;

    private String nameOfNextStart() {
        try (InstanceName name = InstanceName.of(null, directory)) {
            assertTrue(LeaseRequest.isName(name.text()), name.text());
            return name.text();
        }
    }

    @Test
    void aRestartedConnectorHasTheSameName() {
        assertEquals(nameOfNextStart(), nameOfNextStart());
    }

    @Test
    void connectorsThatShareADirectoryKeepANameEach() throws IOException {
        Files.writeString(directory.resolve("connector-instance"), "0001\n");
        Files.writeString(directory.resolve("connector-instance-2"), "0002\r\n");
        try (InstanceName first = InstanceName.of(null, directory)) {
            assertTrue(first.text().endsWith("-0001"), first.text());
            assertTrue(nameOfNextStart().endsWith("-0002"));
        }
    }

    @Test
    void aDamagedFileIsReplacedAndAnUnusableDirectoryDoesNotPreventTheStart() throws IOException {
        Path file = Files.writeString(directory.resolve("connector-instance"), "<\0");
        assertEquals(nameOfNextStart(), nameOfNextStart());
        try (InstanceName name = InstanceName.of(null, file)) {
            assertTrue(LeaseRequest.isName(name.text()));
        }
    }
}
