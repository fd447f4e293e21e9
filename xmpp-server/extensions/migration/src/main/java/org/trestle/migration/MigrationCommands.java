package org.trestle.migration;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.zip.ZipException;
import org.trestle.base.budget.NodeMemory;
import org.trestle.base.error.ErrorCategory;
import org.trestle.feature.imports.ImportMemory;
import org.trestle.feature.imports.MigrationDependencies;
import org.trestle.feature.imports.MigrationReport;
import org.trestle.migration.source.DamagedInputException;
import org.trestle.migration.source.ImportSource;
import org.trestle.migration.source.InputFiles;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandFileResult;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.UnusableFileException;

/** The commands {@code xmpp import} and {@code xmpp export}. A node runs one of them at a time, which bounds their memory and threads. */
public final class MigrationCommands {
    private static final int IMPORT_HEAP_PERCENT = 30;
    private static final int EXPORT_BUFFER_BYTES = 128 << 10;
    private static final String REPEAT =
            "Repeat the import afterwards: it keeps what is already imported, and creates no duplicates.";

    private final MigrationDependencies services;
    private final long importMemoryBytes;
    private final Semaphore running = new Semaphore(1);

    public MigrationCommands(MigrationDependencies services) {
        this(services, NodeMemory.heapPercent(IMPORT_HEAP_PERCENT));
    }

    /** @param importMemoryBytes the limit of each import's {@link ImportMemory} */
    public MigrationCommands(MigrationDependencies services, long importMemoryBytes) {
        this.importMemoryBytes = importMemoryBytes;
        this.services = services;
    }

    public static List<CommandDefinition<MigrationCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp import",
                        "<file> [--dry-run] [--domain DOMAIN] [--ignore-unknown]",
                        "imports accounts, their data, rooms and groups from XEP-0227, Prosody or ejabberd",
                        MigrationReport.FIELDS,
                        MigrationCommands::importData),
                CommandDefinition.change(
                        "xmpp export",
                        "<file> [--force]",
                        "writes all accounts, their data, rooms and groups to an XEP-0227 file",
                        MigrationReport.FIELDS,
                        MigrationCommands::exportData));
    }

    private void begin() throws ConsoleException {
        if (!running.tryAcquire()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY, "this node is already running an import or export; wait until it has finished");
        }
    }

    private MigrationReport importData(ConsoleRequest request) throws ConsoleException, IOException {
        boolean dryRun = request.has("--dry-run");
        String domain = Objects.requireNonNullElse(
                request.option("--domain"),
                Objects.requireNonNullElse(services.settings().domain(), ""));
        MigrationReport report = new MigrationReport(request);
        begin();
        try (Importer importer = new Importer(
                services, report, new ImportMemory(importMemoryBytes), dryRun, request.has("--ignore-unknown"))) {
            ImportSource source = ImportFormats.detect(
                    new InputFiles(request.terminal(), importMemoryBytes / 2), request.argument(0), domain);
            try {
                importer.run(source);
            } catch (ConsoleException failed) {
                throw dryRun
                        ? failed
                        : new ConsoleException(
                                failed.category(),
                                "the import stopped: " + failed.getMessage() + ". " + REPEAT,
                                failed);
            }
            return report.finish(
                    dryRun ? "checked " + source.format() + " and changed nothing" : "imported " + source.format());
        } catch (ImportMemory.ExhaustedException exhausted) {
            throw new ConsoleException(
                    "the input is too large for this node: " + exhausted.getMessage()
                            + ". Give the node a larger heap, or import one domain at a time. "
                            + (dryRun ? "Nothing was changed." : REPEAT),
                    exhausted);
        } catch (DamagedInputException | UnusableFileException | ZipException damaged) {
            String file = request.argument(0);
            String cause = MigrationReport.printable(
                    String.valueOf(damaged.getMessage()).replace(file, CommandFileResult.name(file)));
            throw new ConsoleException(
                    "the input cannot be read: " + cause + ". Repair the file or export it again. "
                            + (dryRun ? "Nothing was changed." : REPEAT),
                    damaged);
        } finally {
            running.release();
        }
    }

    private MigrationReport exportData(ConsoleRequest request) throws ConsoleException, IOException {
        MigrationReport report = new MigrationReport(request);
        begin();
        try (AtomicFileOutputStream file = request.terminal().create(request.argument(0), request.has("--force"))) {
            Await.done(services.cluster().tables().barrier(), Await.CHANGE_TIMEOUT);
            Writer out =
                    new OutputStreamWriter(new BufferedOutputStream(file, EXPORT_BUFFER_BYTES), StandardCharsets.UTF_8);
            new Exporter(services, report, out).run();
            out.flush();
            return report.finish("exported to " + CommandFileResult.name(file.finish())
                    + ", which contains password hashes and private messages");
        } finally {
            running.release();
        }
    }
}
