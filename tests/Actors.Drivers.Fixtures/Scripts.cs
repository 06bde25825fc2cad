namespace Actors.Drivers.Fixtures;

/// <summary>What the tasks of <see cref="DriverSpecification"/> do. On a system without a shell, a program recognizes each text and acts the same.</summary>
public static class Scripts
{
    public const string WriteBoth = "echo to out; echo to err >&2; printf 'no newline'";
    public const string PrintEnvironment = "printf '%s|' \"$PLAIN\" \"$QUOTED\"; tr '\\0' '\\n' </proc/$$/environ | grep '^dotted.name='";
    public const string EndOnSignal = "trap 'echo bye; exit 7' TERM; echo ready; while :; do sleep 0.05; done";
    public const string IgnoreSignals = "trap '' TERM INT; echo ready; while :; do sleep 0.05; done";
    public const string Reload = "trap 'echo reloaded' HUP; echo ready; while :; do sleep 0.05; done";
    public const string Spin = "while :; do :; done";
    public const string MarkAndSleep = "echo $$ >\"$MARK\"; sleep 1000";
    public const string Converse = "read line; echo \"$GREETING $line\"; echo wrong >&2; cat; [ -e \"$MARK\" ] && exit 6";
    public const string WatchTerminal = "[ -t 0 ] && echo a terminal; while [ \"$(stty size)\" != '22 77' ]; do stty size; sleep 0.05; done; exit 3";
    public const string KeepMarking = "while :; do echo x >>\"$MARK\"; sleep 0.02; done";
    public const string WriteMuch = "head -c 3000000 /dev/zero | tr '\\0' 'x'";
    public const string SleepTwice = "sleep 1000 & sleep 1000";
    public const string Sleep = "sleep 1000";
    public const string EndOnGo = "echo ready; while [ ! -e \"$GO\" ]; do sleep 0.05; done; exit 5";
    public const string LastWordsOnGo = "while [ ! -e \"$GO\" ]; do sleep 0.02; done; echo last words; exit 9";
    public const string CountSlowly = "i=0; while [ $i -lt 400 ]; do i=$((i+1)); echo line $i; [ $((i%20)) = 0 ] && sleep 0.02; done";
    public const string Count = "i=0; while [ $i -lt 500 ]; do i=$((i+1)); echo \"line number $i\"; done";
}
