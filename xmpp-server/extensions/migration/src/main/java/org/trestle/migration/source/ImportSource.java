package org.trestle.migration.source;

import java.io.IOException;
import org.trestle.runtime.shell.ConsoleException;

/** The data of another server. It is read in two passes, because a format may list an account after its data. */
public interface ImportSource {

    /** Returns the name of the input format, for display to the operator. */
    String format();

    /** Performs the first pass over the input, which sends the accounts and the rooms to the sink. */
    void readOwners(ImportSink sink) throws IOException, ConsoleException;

    /**
     * Performs the second pass over the input, which sends the data of the accounts and rooms, such as rosters and
     * archives, to the sink. A source may need a further pass to send the PEP data last.
     */
    void readData(ImportSink sink) throws IOException, ConsoleException;
}
