package org.trestle.operations.diagnostics.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.Subsystem;

/** A check that does not finish leaves its functions unverified, whatever the other checks say. */
final class IncompleteCheckTest {
    private interface Check {
        List<DiagnosticFinding> run() throws InterruptedException;
    }

    private record Part(String name, Set<HealthCheckCategory> diagnosedFunctions, Check check) implements Subsystem {
        @Override
        public List<DiagnosticFinding> findings() {
            try {
                return check.run();
            } catch (InterruptedException cancelled) {
                return List.of();
            }
        }
    }

    @Test
    void aTimeoutIsNotVerified() throws Exception {
        Set<HealthCheckCategory> all = EnumSet.allOf(HealthCheckCategory.class);
        Part proof = new Part("proof", all, () -> List.of(DiagnosticFinding.verified(Layer.NETWORK, all, "seen")));
        Part stuck = new Part("turn", Set.of(HealthCheckCategory.MEDIA), () -> {
            new CountDownLatch(1).await();
            return List.of();
        });
        try (Doctor doctor = new Doctor(List.of(proof, stuck), Duration.ofSeconds(1))) {
            assertEquals("""
                    NOT VERIFIED: turn: the check timed out
                      run "xmpp doctor" again
                    yes  users can log in: seen
                    yes  call bridges can connect
                    ?    media from outside is relayed: not verified
                    """, DoctorReport.FIELDS.text(doctor.diagnose(false)));
        }
    }
}
