package org.trestle.feature.calls.admin;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.calls.space.JoinPageImage;
import org.trestle.feature.calls.space.JoinPageImageStore;
import org.trestle.feature.calls.space.JoinPageImageStore.Description;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code space branding} commands, which put the operator's logo and background on the join page. */
public final class JoinPageCommands {
    private record Branding(
            @Nullable Description logo, @Nullable Description background) {}

    private static final OutputFields<Branding> FIELDS = OutputFields.of(
            fields -> fields.with("Logo", "logo", OutputSchema.TEXT, branding -> describe(branding.logo()))
                    .with("Background", "background", OutputSchema.TEXT, branding -> describe(branding.background())));

    private final MeetingSpaceAndCallStores services;
    private final JoinPageImageStore images;

    public JoinPageCommands(MeetingSpaceAndCallStores services) {
        this.services = services;
        this.images = new JoinPageImageStore(services.cluster().tables());
    }

    public static List<CommandDefinition<JoinPageCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "space branding",
                        "",
                        "shows the logo and the background of the join page",
                        FIELDS,
                        JoinPageCommands::show),
                CommandDefinition.change(
                        "space branding set",
                        "<logo|background> <file>",
                        "sets a picture of the join page: PNG, JPEG or WebP, up to 100 KiB (logo) or 480 KiB",
                        FIELDS,
                        JoinPageCommands::set),
                CommandDefinition.change(
                        "space branding del",
                        "<logo|background>",
                        "removes a picture from the join page",
                        FIELDS,
                        JoinPageCommands::del));
    }

    private static @Nullable String describe(@Nullable Description image) {
        return image == null ? null : image.type() + ", " + image.bytes() + " bytes";
    }

    private Branding show(ConsoleRequest request) {
        ReadBarrier.await(services.cluster(), request);
        return current();
    }

    private Branding set(ConsoleRequest request) throws IOException, ConsoleException {
        JoinPageImage image = imageOf(request);
        byte[] file = request.terminal().file(request.argument(1));
        Await.appliedEverywhere(services.cluster(), images.set(image, file));
        return current();
    }

    private Branding del(ConsoleRequest request) throws ConsoleException {
        Await.appliedEverywhere(services.cluster(), images.delete(imageOf(request)));
        return current();
    }

    private static JoinPageImage imageOf(ConsoleRequest request) throws ConsoleException {
        for (JoinPageImage image : JoinPageImage.values()) {
            if (image.id().equals(request.argument(0).toLowerCase(Locale.ROOT))) {
                return image;
            }
        }
        throw new ConsoleException("the first argument must be logo or background; nothing was changed");
    }

    private Branding current() {
        return new Branding(images.describe(JoinPageImage.LOGO), images.describe(JoinPageImage.BACKGROUND));
    }
}
