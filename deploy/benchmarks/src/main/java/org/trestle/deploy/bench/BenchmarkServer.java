package org.trestle.deploy.bench;

import java.io.IOException;
import java.util.List;

/** A server under test. It is restarted for each round, and no other server runs while it is measured. */
public interface BenchmarkServer {

    /** Returns the name shown in the results table. */
    String name();

    /** Returns the version that the server reports. */
    String version();

    /** Starts the server and waits until it responds. */
    void start() throws IOException;

    /** Stops the server and all its child processes. Does nothing if it is not running. */
    void stop() throws IOException;

    /** Returns the IDs of the server's running processes. */
    List<Long> processes();
}
