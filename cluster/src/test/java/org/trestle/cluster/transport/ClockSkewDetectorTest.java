package org.trestle.cluster.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ClockSkewDetectorTest {
    private static final Instant MADE = Instant.parse("2026-11-21T15:30:00Z");
    private static final Instant BEGINS = MADE.minus(ClockSkewDetector.BACKDATING);
    private static final Instant ENDS = MADE.plus(Duration.ofDays(3650));

    private final List<String> received = new ArrayList<>();
    private final ClockSkewDetector watch = new ClockSkewDetector(received::add);

    private String refusal(Instant now) {
        return assertThrows(CertificateException.class, () -> watch.check(BEGINS, ENDS, now))
                .getMessage();
    }

    @Test
    void aClockTwoDaysBehindIsReportedWithARemedy() {
        Instant now = MADE.minus(Duration.ofDays(2));
        String words = refusal(now);
        assertTrue(words.contains("the clock here is behind by 2 days or more"), words);
        assertTrue(words.contains("this machine says 2026-11-19T15:30:00Z") && words.contains("timedatectl"), words);
        assertEquals(words, watch.problem(now.plusSeconds(1)));
        refusal(now.plusSeconds(1));
        assertEquals(List.of(words), received, "reported once, not for each attempt");
        assertNull(watch.problem(MADE.plusSeconds(1)), "the clock was corrected");
    }

    @Test
    void aClockBeyondTheCertificatesExpiryIsReported() {
        String words = refusal(ENDS.plus(Duration.ofHours(5)));
        assertTrue(words.contains("the clock here is ahead by 5 h or more"), words);
    }

    @Test
    void toleratesSmallClockSkew() throws CertificateException {
        watch.check(BEGINS, ENDS, MADE.minus(Duration.ofHours(20)));
        assertNull(watch.problem(MADE));
    }
}
