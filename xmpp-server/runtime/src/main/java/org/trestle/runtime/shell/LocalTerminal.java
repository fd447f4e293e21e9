package org.trestle.runtime.shell;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/** The operator's terminal for a command that runs without a node. */
public record LocalTerminal(OutputStream stdout, OutputStream stderr) implements Terminal {

    @Override
    public void out(String text) throws IOException {
        stdout.write(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void err(String text) throws IOException {
        stderr.write(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public byte[] file(String name) throws ConsoleException {
        return access(() -> OperatorFileReader.read(name));
    }

    @Override
    public InputStream open(String name) throws IOException, ConsoleException {
        return name.equals("-")
                ? Terminal.super.open(name)
                : ChunkedFileStream.of(from -> access(() -> OperatorFileReader.chunk(name, from)));
    }

    @Override
    public String secret(String prompt) throws ConsoleException {
        return new String(access(() -> CommandLineClient.ask(prompt)), StandardCharsets.UTF_8);
    }

    private interface LocalAccess {
        byte[] get() throws TerminalException;
    }

    private static byte[] access(LocalAccess what) throws ConsoleException {
        try {
            return what.get();
        } catch (TerminalException refusal) {
            throw new ConsoleException(String.valueOf(refusal.getMessage()), refusal);
        }
    }
}
