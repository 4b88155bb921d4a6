// Asks RE2/J, with which Kafka reads patterns, for the verdicts in verdicts.txt and for the classes in
// src/kafka/coordinator/pattern/unicode.txt. In the repository's root:
//
//     mvn dependency:copy -Dartifact=com.google.re2j:re2j:1.8 -DoutputDirectory=target
//     java -cp target/re2j-1.8.jar tests/vectors/patterns/Generate.java 3000

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;

public class Generate {
    static final String[] TEXTS = {
        "", "a", "b", "A", "aa", "ab", "aB", "ba", "aaa", "abab", "aaaa", "a.b", "a-b", "a_b", "a b", "a\nb", "\n", "a\n", "0", "a1", "12",
        "-", ".", "]", "{", "a{", "a{,2}", "*", "\\", "k", "K", "\u212a", "\u017f", "é", "É", "λ", "Σ", "ς", "ж", "中", "😀", "\t", "\013",
    };
    static final String[] ATOMS = (
        "a a a b b A k s 0 1 . . - _ é Σ ж 😀 ] } , : ^ $ \\A \\z \\b \\B \\d \\D \\w \\W \\s \\S \\. \\- \\_ \\* \\\\ \\n \\t \\v \\a \\f \\r "
        + "\\x61 \\x{3bb} \\x{1F600} \\141 \\0 \\12 \\é \\Qa.b\\E \\Q\\E \\Q*\\E \\pL \\PL \\pN \\p{Lu} \\p{Ll} \\P{Lu} \\p{^Ll} \\P{^L} "
        + "\\p{Greek} \\p{Latin} \\p{Han} \\p{Cyrillic} \\p{Common} \\p{Any} \\p{So} \\p{Pd} (?i) (?s) (?m) (?U) (?-i) (?im-s) (?)").split(" ");
    static final String[] MEMBERS = (
        "a b A k s a-z A-Z 0-9 - ] ^ [ . && ~~ é α-ω \\d \\D \\w \\W \\s \\S \\n \\] \\- \\x41-\\x5a \\pL \\PL \\p{Greek} \\P{Lu} [:alpha:] "
        + "[:^alpha:] [:upper:] [:^lower:] [:digit:] [:punct:] [:space:] [:word:] [:xdigit:] [:alnum:] [:ascii:] [:blank:] [:cntrl:] "
        + "[:graph:] [:print:]").split(" ");
    static final String[] REPEATS = "* + ? *? +? ?? {0} {1} {2} {0,} {1,} {2,} {0,1} {0,2} {1,3} {2,3}? {,2} {02}".split(" ");
    static final String[] OPENERS = "( ( (?: (?: (?i: (?s: (?m: (?-i: (?P<n> (?<m_1>".split(" ");
    static final String[] NOISE = (
        "( ) [ [^ ] { } | * + ? \\ \\1 \\8 \\18 \\C \\E \\Q \\Z \\G \\h \\R \\e \\cA \\k<n> \\u0061 \\x \\x6 \\xg1 \\x{} \\x{110000} \\p \\p{ \\p{} "
        + "\\pX \\p{greek} \\p{Alpha} \\p{IsL} \\p{Cn} (?= (?! (?<= (?<! (?> (?# (?x) (?u) (?P=n) (?P<> (?P<a-b> (?< (?-) (?i-) (?--i) (?i {1001} "
        + "{2,1} {1,1001} {999999999} {1, [:foo:] [: :] z-a a-\\d \\b").split(" ");
    static final String[] CHOSEN = {
        "a*+", "a**", "a++", "a?+", "a{2}{2}", "a{2}+", "(a{2}){2}", "(?:a*)*", "a{1000}", "a{0,1000}", "(a{0,30}){0,30}", "a)|(b", "\\Qa.b",
        "\\Qa\\E\\\\E\\Qb\\E", "(?P<n>a)(?P<n>b)", "(?P<1>a)", "(a)\\1", "a(?=b)b", "[]a]", "[^]a]", "[]", "[a-]", "[a-b-c]", "[[:alpha:]", "{*",
        "a(?i)*", "a*(?i)*", "(|a)+", "(?i)\\p{Lu}", "(?i)[^k]", "(?i)\\W", "(?m)a$\\n^b", "a$\\n", "\\p{Cs}", "\\x{d800}",
    };
    static final Random RANDOM = new Random(1);

    public static void main(String[] arguments) throws Exception {
        Files.writeString(Path.of("src/kafka/coordinator/pattern/unicode.txt"), classes() + folds());
        var patterns = new LinkedHashSet<>(List.of(CHOSEN));
        while (patterns.size() < Integer.parseInt(arguments[0])) {
            var pattern = new StringBuilder(expression(2));
            if (RANDOM.nextInt(3) == 0) {
                int at = RANDOM.nextInt(pattern.codePointCount(0, pattern.length()) + 1);
                pattern.insert(pattern.offsetByCodePoints(0, at), any(NOISE));
            }
            patterns.add(pattern.toString());
        }
        var lines = new StringBuilder(String.join("|", TEXTS).replace("\n", "<LF>") + "\n");
        for (String pattern : patterns) lines.append(verdict(pattern) + " " + pattern + "\n");
        Files.writeString(Path.of("tests/vectors/patterns/verdicts.txt"), lines);
    }

    /** In hexadecimal, a bit for each text that matches; or "!" for a refusal. */
    static String verdict(String text) {
        try {
            Pattern pattern = Pattern.compile(text);
            long bits = 0;
            for (int at = 0; at < TEXTS.length; at++) if (pattern.matches(TEXTS[at])) bits |= 1L << at;
            return Long.toHexString(bits);
        } catch (PatternSyntaxException refusal) {
            return "!";
        }
    }

    static String any(String[] choices) {
        return choices[RANDOM.nextInt(choices.length)];
    }

    static String expression(int depth) {
        var text = new StringBuilder();
        for (int left = 1 + RANDOM.nextInt(3); left > 0; left--) {
            int kind = RANDOM.nextInt(10);
            if (kind < 2 && depth > 0) text.append(any(OPENERS) + expression(depth - 1) + ")");
            else if (kind < 4) text.append((RANDOM.nextInt(4) == 0 ? "[^" : "[") + any(MEMBERS) + (kind == 3 ? any(MEMBERS) : "") + "]");
            else text.append(any(ATOMS));
            if (RANDOM.nextBoolean()) text.append(any(REPEATS));
            if (RANDOM.nextInt(5) == 0) text.append("|");
        }
        return text.toString();
    }

    static String classes() throws Exception {
        var lines = new StringBuilder();
        for (String kind : List.of("CATEGORIES", "SCRIPTS")) {
            var field = Class.forName("com.google.re2j.UnicodeTables").getDeclaredField(kind);
            field.setAccessible(true);
            for (var table : new TreeMap<>((Map<?, ?>) field.get(null)).entrySet()) {
                var members = new BitSet();
                for (int[] range : (int[][]) table.getValue()) for (int at = range[0]; at <= range[1]; at += range[2]) members.set(at);
                lines.append(table.getKey());
                for (int end = 0, start; (start = members.nextSetBit(end)) >= 0; ) {
                    lines.append(" " + Integer.toString(start - end, 36));
                    end = members.nextClearBit(start);
                    lines.append(" " + Integer.toString(end - start, 36));
                }
                lines.append("\n");
            }
        }
        return lines.toString();
    }

    static String folds() throws Exception {
        var next = Class.forName("com.google.re2j.Unicode").getDeclaredMethod("simpleFold", int.class);
        next.setAccessible(true);
        var line = new StringBuilder("=");
        for (int letter = 0, last = 0; letter <= 0x1044f; letter++) {
            int other = (int) next.invoke(null, letter), back = other;
            for (int step = 0; step < 4 && back != letter; step++) back = (int) next.invoke(null, back);
            if (other == letter || back != letter) continue;
            line.append(" " + Integer.toString(letter - last, 36) + " " + Integer.toString(other - letter, 36));
            last = letter;
        }
        return line + "\n";
    }
}
