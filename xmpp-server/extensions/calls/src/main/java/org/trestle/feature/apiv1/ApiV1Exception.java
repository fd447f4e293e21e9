package org.trestle.feature.apiv1;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.feature.calls.space.MeetingSpaceException;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/** An error that is returned as a {@code failureDetails} element. */
final class ApiV1Exception extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient HttpResponseStatus status;
    private final transient Element.Builder detail;
    private final @Nullable String allowedMethods;

    private ApiV1Exception(HttpResponseStatus status, Element.Builder detail, String message) {
        this(status, detail, message, null);
    }

    private ApiV1Exception(
            HttpResponseStatus status, Element.Builder detail, String message, @Nullable String allowedMethods) {
        super(message);
        this.allowedMethods = allowedMethods;
        this.status = status;
        this.detail = detail;
    }

    /**
     * Returns an error with the given HTTP status.
     *
     * @param error the name of the XML element that identifies the error to scripts
     */
    static ApiV1Exception of(HttpResponseStatus status, String error, String message) {
        return new ApiV1Exception(status, XmlResponses.of(error), message);
    }

    /**
     * Returns a 404 error for an object that does not exist.
     *
     * @param error the name of the XML element that identifies the error to scripts; each type of object has its own
     */
    static ApiV1Exception missing(String error, String message) {
        return of(HttpResponseStatus.NOT_FOUND, error, message);
    }

    static ApiV1Exception wrongMethod(String method, String allowedMethods) {
        return new ApiV1Exception(
                HttpResponseStatus.METHOD_NOT_ALLOWED,
                XmlResponses.of("invalidOperation"),
                method + " is not allowed for this URL; use " + allowedMethods,
                allowedMethods);
    }

    /** Returns the error for an unknown ID or path. */
    static ApiV1Exception unrecognized() {
        return new ApiV1Exception(
                HttpResponseStatus.NOT_FOUND, XmlResponses.of("unrecognizedObject"), "there is no such resource");
    }

    /** Returns the error for an invalid field. {@code error} is the machine-readable code. */
    static ApiV1Exception parameter(String name, String error, String message) {
        return new ApiV1Exception(
                HttpResponseStatus.BAD_REQUEST,
                XmlResponses.of("parameterError")
                        .attribute("parameter", TerminalEscaper.of(name))
                        .attribute("error", error),
                message);
    }

    static ApiV1Exception operation(HttpResponseStatus status, String message) {
        return new ApiV1Exception(status, XmlResponses.of("invalidOperation"), message);
    }

    /** Converts the exception with which {@code operation} failed into an API error. */
    static ApiV1Exception of(ConsoleException refused, ApiV1Operation operation) {
        if (refused.getCause() instanceof MeetingSpaceException cause) {
            return of(cause, operation);
        }
        String message = String.valueOf(refused.getMessage());
        if (refused.category() == ErrorCategory.MISSING) {
            return unrecognized();
        }
        return refused.category() == ErrorCategory.BUSY
                ? busy(message)
                : operation(
                        refused.category() == ErrorCategory.CONFLICT
                                ? HttpResponseStatus.CONFLICT
                                : HttpResponseStatus.BAD_REQUEST,
                        message);
    }

    private static ApiV1Exception of(MeetingSpaceException refused, ApiV1Operation operation) {
        String message = String.valueOf(refused.getMessage());
        String field = refused.field();
        if (field != null && refused.category() == ErrorCategory.CONFLICT) {
            String error =
                    field.equals(MeetingSpaceField.CALL_ID.apiName()) ? "duplicateCoSpaceId" : "duplicateCoSpaceUri";
            return of(HttpResponseStatus.BAD_REQUEST, error, message);
        }
        if (field != null) {
            return parameter(field, "valueInvalid", message);
        }
        return switch (refused.category()) {
            case MISSING ->
                missing(
                        operation.path().startsWith(ApiV1Operation.LIST_SPACES.path())
                                ? MeetingSpacesResource.MISSING
                                : CallsResource.MISSING,
                        message);
            case BUSY -> operation(HttpResponseStatus.SERVICE_UNAVAILABLE, message);
            case CONFLICT -> operation(HttpResponseStatus.CONFLICT, message);
            case INVALID, FORBIDDEN -> operation(HttpResponseStatus.BAD_REQUEST, message);
        };
    }

    static ApiV1Exception busy(String message) {
        return new ApiV1Exception(HttpResponseStatus.SERVICE_UNAVAILABLE, XmlResponses.of("databaseNotReady"), message);
    }

    /**
     * Returns the HTTP response for this error. Its body is a {@code failureDetails} element that contains the error's
     * identifying element, followed by the description.
     */
    HttpRouteResponse answer() {
        HttpRouteResponse answer = XmlResponses.answer(
                status,
                XmlResponses.of("failureDetails")
                        .child(detail.build())
                        .child("description", TerminalEscaper.of(String.valueOf(getMessage()))));
        return allowedMethods == null ? answer : answer.with(HttpHeaderNames.ALLOW, allowedMethods);
    }
}
