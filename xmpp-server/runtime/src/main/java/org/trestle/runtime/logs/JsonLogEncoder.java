package org.trestle.runtime.logs;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.protocol.json.Json;

/**
 * Encodes each log event as one JSON object. Logback's own JSON encoder is not used, because it omits the names of a
 * message's arguments and writes the time as a number.
 */
final class JsonLogEncoder extends EncoderBase<ILoggingEvent> {

    // The maximum length of a log message. This limit and the one for stack traces match those of the text format in
    // conf/logback.xml.
    private static final int MAX_MESSAGE_CHARS = 4000;
    private static final int MAX_STACK_TRACE_CHARS = 32_000;

    /** Matches a placeholder in a format string, with its name if it has one: {@code user={}}, {@code user="{}"}. */
    private static final Pattern PLACEHOLDER = Pattern.compile("(?:([A-Za-z][\\w-]*)=\"?)?\\{}");

    @Override
    public byte[] headerBytes() {
        return new byte[0];
    }

    @Override
    public byte[] footerBytes() {
        return new byte[0];
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
        byte[] object = Json.bytes(json -> {
            json.writeStartObject();
            json.writeStringProperty(
                    "time", Instant.ofEpochMilli(event.getTimeStamp()).toString());
            json.writeStringProperty("level", event.getLevel().toString().toLowerCase(Locale.ROOT));
            json.writeStringProperty("logger", event.getLoggerName());
            json.writeStringProperty("message", shortened(event.getFormattedMessage(), MAX_MESSAGE_CHARS));
            json.writeObjectPropertyStart("fields");
            for (Map.Entry<String, String> field : fields(event).entrySet()) {
                json.writeStringProperty(field.getKey(), shortened(field.getValue(), MAX_MESSAGE_CHARS));
            }
            json.writeEndObject();
            if (event.getThrowableProxy() != null) {
                json.writeStringProperty(
                        "exception",
                        shortened(ThrowableProxyUtil.asString(event.getThrowableProxy()), MAX_STACK_TRACE_CHARS));
            }
            json.writeEndObject();
        });
        byte[] line = Arrays.copyOf(object, object.length + 1);
        line[object.length] = '\n';
        return line;
    }

    private static Map<String, String> fields(ILoggingEvent event) {
        Map<String, String> fields = new LinkedHashMap<>();
        Object[] values = event.getArgumentArray();
        Matcher place = PLACEHOLDER.matcher(event.getMessage());
        for (int i = 0; values != null && i < values.length && place.find(); i++) {
            if (place.group(1) != null) {
                fields.put(place.group(1), String.valueOf(values[i]));
            }
        }
        return fields;
    }

    private static String shortened(String text, int maxChars) {
        return text.length() <= maxChars ? text : text.substring(0, maxChars);
    }
}
