package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.ports.NodePublicHostnameStore;

final class PublicNamesTest {

    private static @Nullable String configured(Path directory, String value) throws Exception {
        Path file = Files.writeString(directory.resolve("node.conf"), "trestle.node.public-name = \"" + value + "\"");
        return NodeOptions.load(file, directory).node().node().publicName();
    }

    @Test
    void optionAcceptsOnlyAHost(@TempDir Path directory) throws Exception {
        assertEquals("xmpp.example.com", configured(directory, "XMPP.example.com"));
        assertEquals("xn--bcher-kva.example", configured(directory, "bücher.example"));
        assertEquals("2001:db8::1", configured(directory, "[2001:db8::1]"));
        for (String wrong : List.of("https://xmpp.example.com", "xmpp.example.com:443", "a..b", "a b")) {
            ConfigurationException refusal =
                    assertThrows(ConfigurationException.class, () -> configured(directory, wrong));
            assertTrue(String.valueOf(refusal.getMessage()).contains("without a scheme or port"), wrong);
        }
    }

    @Test
    void nodePublishesAndWithdrawsItsName(@TempDir Path data) throws Exception {
        Cluster cluster = new FakeNode(data).cluster();
        NodePublicHostnameStore names = new NodePublicHostnameStore(cluster);
        names.publish("xmpp1.example.com", new FrozenTimers());
        assertEquals("xmpp1.example.com", new NodePublicHostnameStore(cluster).of(cluster.self()));
        names.publish(null, new FrozenTimers());
        assertNull(names.of(cluster.self()));
    }
}
