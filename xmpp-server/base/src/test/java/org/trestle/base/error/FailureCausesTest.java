package org.trestle.base.error;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.io.IOException;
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
        CompletionException bare = new CompletionException("bare", null);
        assertSame(bare, FailureCauses.cause(bare));
    }
}
