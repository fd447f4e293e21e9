/** Protection against spam: reports from users (XEP-0377), and the setting that refuses messages from strangers. */
@NullMarked
package org.trestle.feature.spam;

import org.jspecify.annotations.NullMarked;
