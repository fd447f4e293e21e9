/**
 * Room metadata at {@code metadata.<domain>}: a JSON object that all participants of a meeting receive, and that
 * moderators and other services change.
 */
@NullMarked
package org.trestle.feature.jitsi.metadata;

import org.jspecify.annotations.NullMarked;
