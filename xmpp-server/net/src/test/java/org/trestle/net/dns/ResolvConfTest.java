package org.trestle.net.dns;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ResolvConfTest {
    @TempDir
    Path directory;

    private ResolvConf read(String text) throws IOException {
        return ResolvConf.read(Files.writeString(directory.resolve("resolv.conf"), text, ISO_8859_1));
    }

    private static List<InetSocketAddress> servers(String... addresses) {
        return Stream.of(addresses).map(each -> new InetSocketAddress(each, 53)).toList();
    }

    @Test
    void unusableLinesDoNotHideTheOthers() throws IOException {
        assertEquals(ResolvConf.of(servers("192.0.2.1", "192.0.2.2", "192.0.2.3")), read("""
                # Ge\u00e4ndert
                nameserver
                nameserver # none
                nameserver localhost
                nameserver 192.0.2.9:53
                nameserver fe80::1%missing0
                ;nameserver 192.0.2.8
                search
                options ndots:x timeout:
                nameserver\t192.0.2.1\r
                nameserver 192.0.2.2#second
                nameserver 192.0.2.3 ; third
                """));
    }

    @Test
    void theLocalHostIsTheDefault() throws IOException {
        ResolvConf local = ResolvConf.of(servers("127.0.0.1"));
        assertEquals(local, ResolvConf.read(directory.resolve("missing")));
        assertEquals(local, read("search example.com"));
        assertEquals(local, read("nameserver 0.0.0.0"));
    }

    @Test
    void readsTheTimeoutAndTheTransport() throws IOException {
        assertEquals(
                new ResolvConf(servers("192.0.2.1"), Duration.ofSeconds(12), true),
                read("options rotate timeout:12\noptions use-vc # timeout:2\nnameserver 192.0.2.1"));
        assertEquals(Duration.ofSeconds(30), read("options timeout:900").timeout());
    }
}
