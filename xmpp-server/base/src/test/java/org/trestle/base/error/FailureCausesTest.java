package org.trestle.base.error;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.io.IOException;
import java.net.NoRouteToHostException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

final class FailureCausesTest {

    @Test
    void unwrapsOnlyTheWrappersOfFutures() {
        IOException cause = new IOException("the disk is full", new IllegalStateException("deeper"));
        assertSame(cause, FailureCauses.cause(cause));
        assertSame(cause, FailureCauses.cause(new ExecutionException(new CompletionException(cause))));
        assertEquals("the disk is full", FailureCauses.describe(new CompletionException(cause)));
        assertEquals("IOException", FailureCauses.describe(new CompletionException(new IOException())));
        assertEquals(
                "no route to the host, or a firewall rejects the connection",
                FailureCauses.describe(new NoRouteToHostException("null: /10.0.0.1:5290")));
        CompletionException bare = new CompletionException("bare", null);
        assertSame(bare, FailureCauses.cause(bare));
    }
}
