/** The list of the chat features that have no commands or options. */
@NullMarked
package org.trestle.feature.chat;

import org.jspecify.annotations.NullMarked;
