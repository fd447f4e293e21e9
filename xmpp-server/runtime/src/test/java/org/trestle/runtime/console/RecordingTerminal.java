package org.trestle.runtime.console;

import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** A terminal that records output and supplies no input. */
public final class RecordingTerminal implements Terminal {
    private final StringBuilder shown = new StringBuilder();

    public String shown() {
        return shown.toString();
    }

    @Override
    public void out(String text) {
        shown.append(text);
    }

    @Override
    public void err(String text) {
        shown.append(text);
    }

    @Override
    public byte[] file(String name) throws ConsoleException {
        throw new ConsoleException("there is no file " + name + " here");
    }

    @Override
    public String secret(String prompt) throws ConsoleException {
        throw new ConsoleException("there is no terminal to prompt on");
    }
}
