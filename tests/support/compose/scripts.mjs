// Setup scripts, and the topics that they create when bash runs them with MODE=dev. `make compare` checks that.

/** @param {string} script */
export const spelledOut = (script) =>
  script.replaceAll('NEW', 'kafka-topics --create --topic').replaceAll('LIST', 'kafka-topics --list')

export const SCRIPTS = [
  ["cat <<EOF\nit's time\nNEW no\nEOF\nNEW a; echo 'done'", 'a'],
  ["cat <<-'A' <<B; NEW a\n\t$(NEW no)\n\tA\nNEW no\nB\nNEW b", 'a b'],
  ["x=$(cat <<EOF\nit's\nEOF\n)\nNEW a", 'a'],
  ['while read t; do NEW $t; done <<EOF\na\n$MODE\nEOF', 'a dev'],
  ["bash <<EOF\nNEW a\nEOF\nsh -c 'NEW b; exit; NEW no'; NEW c", 'a b c'],
  ['[ -n "$SKIP" ] && exit; if [ -z $T ]; then T=a; fi; NEW $T', 'a'],
  ['exec true & wait; NEW a; exec 6<>/dev/null; NEW b; exec 7> >(cat); NEW c', 'a b c'],
  ['NEW a; exit 0; NEW no', 'a'],
  ['(exit); NEW a; exec NEW b; NEW no', 'a b'],
  ['if [ "$MODE" = prod ]; then t=no; elif test $MODE != dev; then t=no; else t=a; fi; NEW $t', 'a'],
  ['[[ $MODE == dev && -n $MODE ]] && NEW a; [ 1 = 2 ] && NEW no || NEW b', 'a b'],
  ['false && NEW no; true || NEW no; sleep 0 && cd . && NEW a || true && NEW b', 'a b'],
  ['for t in a no b c; do [ $t = no ] && continue; NEW $t; if [ $t = b ]; then break; fi; done', 'a b'],
  ['function f { { NEW $1; }; return; NEW no; }\nfunction g() { NEW no; }\nf a', 'a'],
  ['t=a; f () { local t=b; [ -z "$2" ] && NEW $t; }; f x; (t=no); NEW $t', 'b a'],
  ["export u=b; sh -c 'NEW ${t:-a}; NEW $u; NEW $1' sh c", 'a b c'],
  ['e=; NEW ${t:=a}; NEW ${u:-${MODE}}; NEW ${u:-"b"}${e-no}; NEW "$(echo "c")"', 'a dev b c'],
  [
    'while false; do NEW no; done; until true; do NEW no; done; all=(); all+=(a); for t in "${all[@]}"; do NEW $t; done',
    'a',
  ],
  ['set -eu; n=0; until date; do n=$((n+1)); [ $n -gt 9 ] && exit 1; sleep 1; done; LIST || exit 1; NEW a', 'a'],
  ['w() { for i in {1..3}; do if LIST; then return 0; fi; done; exit 1; }; w; NEW a', 'a'],
  ['set -e; [ $MODE = prod ] && NEW no; ! true; export x=$(false); set +e; false; NEW a', 'a'],
  ['LIST; if [ $? -ne 0 ]; then exit 1; fi; NEW a', 'a'],
  ['for i in $(seq 3); do if LIST; then NEW a; exit 0; fi; done; exit 1', 'a'],
].map(([script, topics]) => [spelledOut(script), topics])
