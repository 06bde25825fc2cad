namespace Actors.Testing;

/// <summary>A program ended with an unexpected exit code. The message has its output.</summary>
public sealed class ProgramFailedException(string message) : InvalidOperationException(message);
