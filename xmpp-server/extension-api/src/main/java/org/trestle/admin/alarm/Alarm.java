package org.trestle.admin.alarm;

/**
 * A condition that needs an operator's attention.
 *
 * @param type a type that a capability declares; a released type never changes
 * @param about the affected item, such as the name of a node; empty if the type can occur only once
 * @param reason the {@code failureReason} of the {@code /api/v1} API
 * @param description describes the condition for an operator
 * @param remedy tells the operator what to do
 */
public record Alarm(String type, String about, String reason, String description, String remedy) {}
