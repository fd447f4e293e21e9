package org.trestle.runtime.pki;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.io.DurableFiles;
import org.trestle.runtime.process.DataDirectoryLock;
import org.trestle.testing.crash.DiskFault;
import org.trestle.testing.crash.FileRecording;
import org.trestle.testing.crash.RecordFileOperations;

@ExtendWith(RecordFileOperations.class)
final class SelfSignedIdentityCrashTest {
    private static X509Certificate certificate(Path data, Instant now) throws PkiException {
        return new SelfSignedIdentityStore(data, new SecureRandom())
                .identity(List.of("example.org"), now)
                .certificate();
    }

    @Test
    void theAnnouncedSuccessorSurvivesEveryCrashOfTheRotation(@TempDir Path data, @TempDir Path crashed)
            throws Exception {
        Instant expiry = certificate(data, Instant.now()).getNotAfter().toInstant();
        certificate(data, expiry.minus(Duration.ofDays(100)));
        Instant due = expiry.minus(Duration.ofDays(10));
        FileRecording.of(data, true, files -> certificate(data, due))
                .including("delete self.crt")
                .forEachCrash(crashed, any -> assertEquals(certificate(data, due), certificate(crashed, due)));
    }

    @Test
    void aCertificateThatClientsMayHavePinnedSurvivesEveryCrash(@TempDir Path data, @TempDir Path crashed)
            throws Exception {
        Instant now = Instant.now();
        FileRecording<Boolean> recording = FileRecording.of(data, false, files -> {
            certificate(data, now);
            files.acknowledge(true);
        });
        recording.disregarding(".*\\.new").forEachCrash(crashed, wasServed -> {
            X509Certificate recovered = certificate(crashed, now);
            if (wasServed) {
                assertEquals(certificate(data, now), recovered);
            }
        });
    }

    @Test
    void theCertificateThatIsServedAfterAFailedWriteAndARestartIsDurable(@TempDir Path data, @TempDir Path crashed) {
        Instant now = Instant.now();
        DiskFault.forEach(fault -> {
            DurableFiles.deleteTree(data);
            FileRecording<Boolean> recording = FileRecording.of(data, true, files -> {
                files.inject(fault);
                fault.retrying(() -> {
                    Files.deleteIfExists(data.resolve("lock")); // The exit of a process releases its lock.
                    DataDirectoryLock.acquire(data).close();
                    return certificate(data, now);
                });
            });
            recording
                    .atTheEnd()
                    .disregarding("lock")
                    .forEachCrash(crashed, any -> assertEquals(certificate(data, now), certificate(crashed, now)));
        });
    }
}
