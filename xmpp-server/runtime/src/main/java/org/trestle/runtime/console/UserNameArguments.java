package org.trestle.runtime.console;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.base.text.TextDecoder;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Interprets the names of users in the arguments and options of all commands, before their handlers run. A name without a
 * domain is in the domain that the option {@code --domain} gives, or else in the primary domain.
 *
 * <p>Where a command also accepts a domain, a word with a dot is a domain unless an account has that name. A final dot
 * always makes it a domain. Thread-safe.
 *
 * @param primaryDomain supplies null while the server has no domain
 * @param isAccount tests a normalized bare JID
 */
public record UserNameArguments(Supplier<@Nullable String> primaryDomain, Predicate<String> isAccount) {
    /** Returns the command with a handler that receives complete JIDs. */
    public <R> ConsoleCommand<R> applyTo(ConsoleCommand<R> command) {
        return command.withAction(request -> command.action().run(completed(command.usage(), request)));
    }

    /** Returns the JID for a name without a domain, and any other text unchanged except for surrounding white space. */
    public static String complete(String typed, @Nullable String domain) {
        String text = TextDecoder.trim(typed);
        int slash = text.indexOf('/');
        String name = slash < 0 ? text : text.substring(0, slash);
        // The server's own domain is a mistake that the handler reports, and no user's name.
        if (domain == null || name.isEmpty() || name.contains("@") || name.equalsIgnoreCase(domain)) {
            return text;
        }
        return name + "@" + domain + text.substring(name.length());
    }

    private ConsoleRequest completed(Usage usage, ConsoleRequest request) {
        List<String> arguments = new ArrayList<>(request.arguments());
        for (int i = 0; i < arguments.size(); i++) {
            if (usage.namesUser(
                    usage.arguments().get(Math.min(i, usage.arguments().size() - 1)))) {
                String jid = complete(arguments.get(i), domain(request));
                String typed = TextDecoder.trim(arguments.get(i));
                arguments.set(i, usage.acceptsDomain() && isDomainOrLink(typed, jid) ? typed : jid);
            }
        }
        Map<String, String> options = new HashMap<>(request.options());
        for (Usage.Parameter option : usage.options()) {
            if (usage.namesUser(option)) {
                options.computeIfPresent(
                        option.name(),
                        (name, typed) -> typed.equalsIgnoreCase("none") ? typed : complete(typed, domain(request)));
            }
        }
        return new ConsoleRequest(
                arguments, options, request.terminal(), request.batch(), request.caller(), request.maySeeSecrets());
    }

    private @Nullable String domain(ConsoleRequest request) {
        return request.has("--domain") ? request.option("--domain") : primaryDomain.get();
    }

    /** The ID of an uploaded file is its shortest link. */
    private boolean isDomainOrLink(String typed, String asUser) {
        try {
            String user = CredentialNormalizer.bareJid(asUser);
            return typed.endsWith(".") || (typed.matches(".*\\..*|[0-9a-f]{32}") && !isAccount.test(user));
        } catch (IllegalArgumentException noUserName) {
            return true;
        }
    }

    /** Returns the first argument as a normalized bare JID. */
    public static String bareJid(ConsoleRequest request) throws ConsoleException {
        try {
            return CredentialNormalizer.bareJid(request.argument(0));
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()));
        }
    }
}
