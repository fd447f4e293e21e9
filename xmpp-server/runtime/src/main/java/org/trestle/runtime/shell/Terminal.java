package org.trestle.runtime.shell;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The operator's side of a running command. Files and secrets are read there, with the operator's permissions and
 * working directory. All methods block. An {@link IOException} means that the operator has disconnected.
 */
public interface Terminal {

    void out(String text) throws IOException;

    void err(String text) throws IOException;

    /** Returns whether the output goes to a terminal, and not to a pipe or a file. */
    default boolean isScreen() throws IOException {
        return false;
    }

    /**
     * Streams output while the command runs; an empty text checks that the client is still connected. Transports that
     * send only complete responses do not support it.
     */
    default void live(String text) throws IOException, ConsoleException {
        throw new ConsoleException(
                "this connection cannot stream output; run the command on a node, or use \"syslog tail\"");
    }

    /**
     * Returns the content of a file, at most {@value ConsoleFrames#MAX_FRAME_BYTES} bytes. The name {@code -} means standard
     * input.
     */
    byte[] file(String name) throws IOException, ConsoleException;

    /** Returns the absolute path of the named file if the file is on the node's host, and null otherwise. */
    default @Nullable String localPath(String name) {
        return null;
    }

    /**
     * Streams a file of any size. Reading fails with {@link UnusableFileException} if the file disappears in the
     * meantime.
     */
    default InputStream open(String name) throws IOException, ConsoleException {
        return new ByteArrayInputStream(file(name));
    }

    /**
     * Returns the sorted names in a directory, with a slash after those of directories. Returns null if there is no such directory, or if the
     * transport has no directories.
     */
    default @Nullable List<String> list(String name) throws IOException, ConsoleException {
        return null;
    }

    /** Creates a file on the operator's side. {@code replace} allows it to replace an existing file. */
    default AtomicFileOutputStream create(String name, boolean replace) throws IOException, ConsoleException {
        throw new ConsoleException("this connection cannot write files; run the command on a node, or use HTTPS");
    }

    /** Returns an environment variable of the operator's process, never one of the node. Fails if it is unset or empty. */
    default String variable(String name) throws IOException, ConsoleException {
        throw new ConsoleException("this connection has no environment variables; run the command on a node");
    }

    /** Prompts for one line without echo. Fails if there is no terminal. */
    String secret(String prompt) throws IOException, ConsoleException;

    /**
     * Returns the secret for {@code option} if the transport sends secrets together with the command, as HTTPS does.
     * Returns null if the transport prompts for secrets. It fails if the request lacks the secret, so commands call it only
     * through {@code ConsoleRequest.secret}, when they need the secret.
     */
    default @Nullable String suppliedSecret(String option) throws ConsoleException {
        return null;
    }
}
