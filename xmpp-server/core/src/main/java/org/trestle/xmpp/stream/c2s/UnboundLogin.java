package org.trestle.xmpp.stream.c2s;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.xmpp.stream.StreamError;

/** The login of a stream that has authenticated and has no session yet. It is watched for revocations until it is closed. */
public interface UnboundLogin extends AutoCloseable {
    LoginCredential credential();

    /** Returns the error with which the stream must end, or null while the login is valid. Thread-safe. */
    @Nullable
    StreamError revocation();

    @Override
    void close();
}
