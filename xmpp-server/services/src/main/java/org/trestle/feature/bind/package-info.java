/**
 * The part of Bind 2 (XEP-0386) that concerns stored messages. The stream layer negotiates the binding itself.
 */
@NullMarked
package org.trestle.feature.bind;

import org.jspecify.annotations.NullMarked;
