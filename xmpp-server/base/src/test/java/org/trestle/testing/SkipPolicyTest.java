package org.trestle.testing;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.opentest4j.TestAbortedException;

final class SkipPolicyTest {
    private final Throwable skip = new TestAbortedException("nginx is not installed");

    @Test
    void aSkipFailsOnlyInCi() {
        assertInstanceOf(AssertionError.class, new SkipPolicy(true).judge(skip, List.of("UnlistedIT")));
        assertSame(skip, new SkipPolicy(false).judge(skip, List.of("UnlistedIT")));
    }

    @Test
    void aListedTestMayBeSkippedInCi() {
        assertSame(skip, new SkipPolicy(true).judge(skip, List.of("RelayIpv6Test#any", "RelayIpv6Test")));
    }

    @Test
    void otherFailuresAreUnchanged() {
        Throwable failure = new IllegalStateException();
        assertSame(failure, new SkipPolicy(true).judge(failure, List.of("UnlistedIT")));
    }
}
