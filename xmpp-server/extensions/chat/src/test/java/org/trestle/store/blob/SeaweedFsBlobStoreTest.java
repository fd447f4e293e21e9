package org.trestle.store.blob;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.testing.LoopbackCertificate;
import org.trestle.testing.SeaweedFs;

@Tag("system")
final class SeaweedFsBlobStoreTest extends S3Conformance {
    private static @Nullable SeaweedFs server;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        server = new SeaweedFs(directory);
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    String url() {
        return Objects.requireNonNull(server).tlsUrl();
    }

    @Override
    LoopbackCertificate certificate() {
        return Objects.requireNonNull(server).certificate();
    }
}
