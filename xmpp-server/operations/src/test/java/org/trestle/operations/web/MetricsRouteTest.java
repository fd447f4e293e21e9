package org.trestle.operations.web;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.runtime.config.ConfigFile;

final class MetricsRouteTest {
    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.20", "10.0.1.0", "2001:db8::20", "fe80::20%1"})
    void theLineInTheRefusalAdmitsTheClient(String address, @TempDir Path directory) throws Exception {
        InetAddress client = InetAddress.getByName(address);
        String refusal = MetricsRoute.refusal(client);
        Path file =
                Files.writeString(directory.resolve("trestle.conf"), refusal.substring(refusal.indexOf("trestle.")));

        assertTrue(WebConfig.read(ConfigFile.read(file)).monitors().get(0).contains(client));
    }
}
